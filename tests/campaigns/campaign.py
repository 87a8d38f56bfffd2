"""What a campaign is, and how names on the command line select campaigns."""
import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

CORES = len(os.sched_getaffinity(0))
LIMIT_MINUTES = 60


@dataclass(frozen=True)
class Campaign:
    name: str
    minutes: float  # estimated for two 2 GHz cores, without what it needs
    steps: Sequence[str]  # bash commands that run in the checkout's root and do not depend on each other
    needs: Sequence[str] = ("build-product",)  # campaigns that must pass first
    jobs: int = 1  # how many steps run at once
    group: str = ""  # "asan" or "machines": the --no-GROUP flag that leaves it out

    @property
    def is_build(self) -> bool:
        """A build runs again in every run that needs it, because its output may have been deleted."""
        return self.name.startswith("build-")

    def has_name(self, name: str) -> bool:
        """`aged` names `aged` and all of `aged-*`."""
        return f"{self.name}-".startswith(f"{name}-")


def select(campaigns: Sequence[Campaign], names: Sequence[str], excluded_groups: Iterable[str]) -> list[Campaign]:
    """Without names, selects everything but the builds."""
    if names:
        chosen = list({each.name: each for name in names for each in campaigns if each.has_name(name)}.values())
    else:
        chosen = [each for each in campaigns if not each.is_build]
    excluded = set(excluded_groups)
    return [each for each in chosen if each.group not in excluded]


def with_needs(campaigns: Sequence[Campaign], chosen: Iterable[Campaign]) -> list[Campaign]:
    """The chosen campaigns and all that they need, once each and in an order in which they can run."""
    by_name = {each.name: each for each in campaigns}
    ordered: dict[str, Campaign] = {}
    for campaign in chosen:
        for each in (*with_needs(campaigns, [by_name[name] for name in campaign.needs]), campaign):
            ordered.setdefault(each.name, each)
    return list(ordered.values())
