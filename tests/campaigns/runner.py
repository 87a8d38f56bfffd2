"""Runs campaigns, and saves their records after every step."""
import math
import time
from collections.abc import Sequence
from pathlib import Path

from campaign import LIMIT_MINUTES, Campaign, with_needs
from results import Record, Results, current_source
from step import POLL_S, Step, stop

LIMIT_S = 60.0 * LIMIT_MINUTES
FAILURE_LINES = 30


def say(text: str) -> None:
    try:
        print(text, flush=True)
    except OSError:
        pass  # a closed terminal or pipe must not prevent the cleanup


class Runner:
    """The caller must hold the results' lock."""

    def __init__(self, tree: Path, campaigns: Sequence[Campaign], results: Results) -> None:
        self.tree = tree
        self.campaigns = campaigns
        self.results = results
        self.source = current_source(tree)
        self.source_changed = False
        self.signal = 0  # a handler sets this to stop the run
        self.outcomes: dict[str, bool] = {}  # whether each campaign that this run finished has passed
        self.postponed: list[str] = []  # the campaigns that did not fit before the deadline

    def run(self, chosen: Sequence[Campaign], again: bool = False, deadline: float = math.inf) -> None:
        def record_of(campaign: Campaign) -> Record:
            record = self.results.current(campaign, self.source)
            return record.restarted(self.source) if again and not campaign.is_build else record

        def is_due(campaign: Campaign) -> bool:
            return campaign.name not in self.outcomes and (campaign.is_build or record_of(campaign).state != "passed")

        # Earlier failures come last, so that they cannot use up the time of every short run.
        for campaign in sorted(chosen, key=lambda each: record_of(each).state == "failed"):
            if not is_due(campaign):
                continue
            due = list(filter(is_due, with_needs(self.campaigns, [campaign])))
            if time.monotonic() + 60 * sum(record_of(each).minutes_left(each) for each in due) > deadline:
                self.postponed.append(campaign.name)
                continue
            for each in due:
                if self.signal:
                    return
                self.run_campaign(each, record_of(each))

    def run_campaign(self, campaign: Campaign, record: Record) -> None:
        if campaign.is_build:
            record = record.restarted(self.source)
        record.state, record.reason = "pending", ""
        if failed := [name for name in campaign.needs if self.outcomes.get(name) is False]:
            record.reason = f"it needs {failed[0]}, which failed"
        else:
            say(f"== {campaign.name}: {len(record.steps_left(campaign))} of {len(campaign.steps)} steps to run, "
                f"usually {math.ceil(record.minutes_left(campaign))} min")
            self.save(campaign, record)
            self.run_steps(campaign, record)
        if record.reason:
            record.state = "failed"
        elif not record.steps_left(campaign):
            record.state = "passed"
            if not campaign.is_build:  # the time of an incremental build says nothing about the next one
                record.measured_minutes = wall_minutes(campaign, record)
        if record.state != "pending":
            self.outcomes[campaign.name] = record.state == "passed"
        self.save(campaign, record)
        outcome = "interrupted" if record.state == "pending" else record.state
        say(f"== {campaign.name}: {outcome}{record.reason and ': '}{record.reason}")

    def run_steps(self, campaign: Campaign, record: Record) -> None:
        waiting = record.steps_left(campaign)
        running: list[Step] = []
        deadline = time.monotonic() + LIMIT_S
        try:
            while (waiting or running) and not self.signal:
                if time.monotonic() > deadline:
                    record.reason = f"timed out after {LIMIT_S / 60:g} minutes"
                    break
                while waiting and len(running) < campaign.jobs:
                    command = waiting.pop(0)
                    output = self.results.directory / f"{campaign.name}.step-{campaign.steps.index(command) + 1}.log"
                    running.append(Step(command, self.tree, output))
                time.sleep(POLL_S)
                for step in [each for each in running if each.process.poll() is not None]:
                    running.remove(step)
                    self.finish_step(campaign, record, step)
        finally:
            stop(running)
            for step in running:
                self.log(campaign, step, "stopped", time.monotonic() - step.started)

    def finish_step(self, campaign: Campaign, record: Record, step: Step) -> None:
        seconds, status = time.monotonic() - step.started, step.process.returncode
        stop([step])
        output = self.log(campaign, step, "FAILED" if status else "passed", seconds)
        if status:
            record.reason = f"step {campaign.steps.index(step.command) + 1} ended with status {status}"
            say("\n".join([*output.splitlines()[-FAILURE_LINES:], f"See {self.results.log_path(campaign)}"]))
        else:
            record.passed_steps[step.command] = round(seconds, 2)
        self.save(campaign, record)

    def log(self, campaign: Campaign, step: Step, outcome: str, seconds: float) -> str:
        """Moves the step's output to the campaign's log, and returns it."""
        summary = f"{outcome} after {seconds:.0f} s: {step.command}"
        output = step.take_output()
        with self.results.log_path(campaign).open("a") as log:
            log.write(f"== {time.strftime('%F %T')} {self.source.commit} {summary}\n{output}\n")
        say(summary)
        return output

    def save(self, campaign: Campaign, record: Record) -> None:
        if not self.source_changed and current_source(self.tree) != self.source:
            self.source_changed = True
            say("The source has changed during this run. The run continues, but its further results are outdated.")
        if self.source_changed:
            record.source = ""  # the steps may have seen either source
        self.results.save(campaign, record)


def wall_minutes(campaign: Campaign, record: Record) -> float:
    """How long the passed steps take in one uninterrupted run."""
    jobs = [0.0] * campaign.jobs
    for step in campaign.steps:
        jobs[jobs.index(min(jobs))] += record.passed_steps[step]
    return round(max(jobs) / 60, 2)
