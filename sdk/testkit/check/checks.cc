#include "checks.h"

#include "memberships.h"
#include "servers.h"
#include "transports.h"

namespace grey::testkit {

namespace {

std::vector<Check> storage_checks() {
  return {
      {"reads", "what was written is read, and nothing else", check_reads},
      {"order", "keys hold any bytes, and are ordered as unsigned ones", check_order},
      {"batches", "a batch takes effect as a whole, in its order", check_batches},
      {"partitions", "partitions are apart, and only open ones are there", check_partitions},
      {"pages", "pages cover a range once, in both directions", check_pages},
      {"heads", "a page may hold keys alone, or heads of values", check_heads},
      {"views", "a view stays as it was", check_views},
      {"instants", "a view's position is that of its content, also beside a write", check_instants},
      {"imports", "an import replaces all, and only by its commit", check_imports},
      {"drops", "what was dropped never returns", check_drops},
      {"restarts", "what was flushed survives a restart", check_restarts},
      {"crashes", "what was said to be durable survives a crash right behind", check_crashes},
      {"flushes", "what is written beside a flush is not said to be part of it", check_flushes},
      {"syncs", "what was said to be durable was synced, not only written", check_syncs},
      {"homes", "all is kept in the folder that has the plugin's name", check_homes},
      {"readers", "greyctl fsck changes nothing", check_readers},
      {"damage", "damaged files are refused with a sentence, or served", check_damage},
      {"corruption", "a read of corrupt data fails, and never skips keys", check_corruption},
      {"limits", "what is too large for the engine is known before", check_limits},
      {"queues", "where the workers are busy nothing is lost", check_queues},
      {"sizes", "callers of an older SDK have less room in their structs", check_sizes},
      {"chance", "all of it in any order, as a seed has it", check_chance},
      {"kills", "a killed process loses only the youngest batches", check_kills},
      {"full-disk", "a full disk refuses writes, and spoils nothing", check_full_disk},
  };
}

std::vector<Check> transport_checks() {
  return {
      {"streams", "bytes come whole and in order, both ways", check_streams},
      {"pressure", "who does not read slows the one who writes", check_pressure},
      {"ends", "each end of a connection is told once, and nothing behind it", check_ends},
      {"connects", "each connect is answered once, in time, on its loop", check_connects},
      {"listeners", "an address belongs to one listener, until it is closed", check_listeners},
      {"strangers", "whoever connects and says whatever disturbs nobody", check_strangers},
  };
}

std::vector<Check> membership_checks() {
  return {
      {"meetings", "who has heard of one another is alive, and stays so", check_meetings},
      {"deaths", "who is gone is dead, and alive when it comes back", check_deaths},
      {"losses", "lost datagrams kill nobody", check_losses},
      {"splits", "a network that was split forgets it", check_splits},
      {"strangers", "whoever sends whatever disturbs nobody", check_datagrams},
  };
}

// Of api and metrics.
std::vector<Check> server_checks() {
  return {
      {"serving", "greyd runs with it, and it serves where it says", check_serving},
      {"answers", "several clients at once are answered", check_answers},
      {"strangers", "whoever connects and says whatever disturbs nobody", check_clients},
      {"idlers", "clients that stay do not hold up the end", check_idle_clients},
  };
}

}  // namespace

const std::vector<Suite>& all_suites() {
  static const std::vector<Suite> suites = {
      {"storage", false, storage_checks()},
      {"transport", true, transport_checks()},
      {"membership", true, membership_checks()},
      {"api", false, server_checks()},
      {"metrics", false, server_checks(),
       "GET /metrics HTTP/1.1\r\nHost: check\r\nConnection: close\r\n\r\n"}};
  return suites;
}

const Suite* suite_of(std::string_view kind) {
  for (const Suite& suite : all_suites()) {
    if (kind == suite.kind) return &suite;
  }
  return nullptr;
}

}  // namespace grey::testkit
