// Whatever another node sends to the key-value service, and whatever stands in a log, a snapshot or
// a genesis file: decoders refuse it or read it, within its bounds.
#include <cstdlib>
#include <string>

#include "backup/journal_page.h"
#include "backup/last_backup.h"
#include "backup/open_txns.h"
#include "backup/stale_message.h"
#include "backup/verify_progress.h"
#include "backup/view_message.h"
#include "cluster/genesis_message.h"
#include "cluster/transfer_message.h"
#include "diagnostics/node_facts.h"
#include "grey/common/base64.h"
#include "grey/glue/crc32c.h"
#include "layout/backup_reports.h"
#include "quota/usage_report.h"
#include "request/forward_message.h"
#include "request/record_scan.h"
#include "request/report.h"
#include "request/scan_page.h"
#include "request/txn_read.h"
#include "request/watch_message.h"
#include "shard/command.h"
#include "shard/fence.h"
#include "shard/history_table.h"
#include "shard/inheritance.h"
#include "shard/journal_records.h"
#include "shard/lease_command.h"
#include "shard/lease_records.h"
#include "shard/session_names.h"
#include "shard/session_table.h"
#include "shard/snapshot.h"
#include "shard/snapshot_compression.h"
#include "shard/split_command.h"
#include "shard/txn_table.h"
#include "shard/value_record.h"
#include "watch/watch_token.h"

namespace {

using namespace grey;      // NOLINT: one small file
using namespace grey::kv;  // NOLINT

// Reads every byte of a view, so that a sanitizer sees where it points.
void touch(ByteView view) {
  volatile uint8_t sum = 0;
  for (uint64_t i = 0; i < view.size; ++i) sum = static_cast<uint8_t>(sum + view.data[i]);
}

void decode_messages(ByteView input) {
  GenesisMessage genesis;
  (void)decode_genesis_message(input, &genesis);
  uint32_t route = 0;
  std::vector<ForwardedRequest> requests;
  if (decode_forward_requests(input, &route, &requests)) {
    for (const ForwardedRequest& each : requests) touch(each.payload);
  }
  std::vector<ForwardedReply> replies;
  if (decode_forward_replies(input, &replies)) {
    for (const ForwardedReply& each : replies) touch(each.value);
  }
  NodeReport report;
  (void)decode_report(input, &report);
  UsageReport usage_report;
  if (decode_usage_report(input, &usage_report) &&
      encode_usage_report(usage_report) != text_of(input)) {
    std::abort();
  }
  TransferOrders orders;
  (void)decode_transfer_orders(input, &orders);
  TransferResults results;
  (void)decode_transfer_results(input, &results);
  ViewPageRequest page_request;
  (void)decode_view_page_request(input, &page_request);
  InspectionRequest inspection_request;
  (void)decode_view_digest_request(input, &inspection_request);
  uint64_t id = 0;
  ViewPage page;
  if (decode_view_page_reply(input, &page)) touch(view_of(page.part));
  Inspection inspection;
  (void)decode_view_digest_reply(input, &inspection);
  FenceId fence;
  (void)decode_view_lease(input, &fence, &id);
  (void)decode_stale_request(input, &fence);
  StaleOffer stale_offer;
  (void)decode_stale_offer(input, &stale_offer);
}

void decode_stored(ByteView input) {
  Command command;
  if (decode_command(input, &command).ok()) {
    touch(command.key);
    touch(command.value);
    const Buffer again = encode_command(command);
    if (text_of(again.view()) != text_of(input)) std::abort();
  }
  Fence fence;
  if (is_fence(input)) (void)decode_fence(input, &fence);
  ValueRecord record;
  if (decode_value_record(input, &record).ok()) touch(record.value);
  SessionRecord session;
  if (decode_session_record(input, &session).ok()) {
    const std::vector<uint8_t> again = encode_session_record(session);
    if (text_of(ByteView{again.data(), again.size()}) != text_of(input)) std::abort();
  }
  SessionTable table;
  (void)decode_session_table(input, &table);
  (void)add_name(string_of(input), knows_name(string_of(input), 1));
  std::vector<ScanItem> items;
  if (decode_snapshot_chunk(input, &items).ok()) {
    for (const ScanItem& item : items) touch(item.value);
  }
  // With a valid checksum, so that the fuzzer reaches the zstd frame.
  std::string chunk = string_of(input);
  WireWriter(&chunk).number(crc32c(input));
  Buffer plain;
  if (decompress_snapshot_chunk(view_of(chunk), &plain).ok()) {
    if (plain.size() != plain_snapshot_chunk_bytes(view_of(chunk))) std::abort();
    (void)decode_snapshot_chunk(plain.view(), &items);
  }
  (void)decode_verify_progress(input);
  std::string progress = string_of(input);
  WireWriter(&progress).number(crc32c(input));
  (void)decode_verify_progress(view_of(progress));
  ScanPage page;
  (void)decode_scan_page(input, &page);
  for (const KvItem& item : page.items) touch(item.value);
  ScanCount count;
  if (decode_scan_count(input, &count)) touch(count.last);
  ScanArguments arguments;
  if (decode_scan_arguments(input, &arguments)) touch(arguments.end);
  GenesisRecord genesis;
  (void)decode_genesis_record(input, &genesis);
}

void decode_split(ByteView input) {
  SplitCommand command;
  if (decode_split_command(input, &command).ok()) {
    if (encode_split_command(command).text() != text_of(input)) std::abort();
    for (const ScanItem& record : command.records) (void)classify_record(record.key);
  }
  (void)classify_record(input);
  SplitState state;
  (void)decode_split_state(input, &state);
  InheritedTables tables;
  (void)decode_inherited_tables(input, &tables);
}

void decode_journal(ByteView input) {
  JournalTable table;
  if (decode_journal_table(input, &table).ok() && encode_journal_table(table) != text_of(input)) {
    std::abort();
  }
  JournalId reader;
  (void)decode_journal_close(input, &reader);
  std::vector<WriteOp> writes;
  (void)decode_journal_writes(input, &writes);
  for (const WriteOp& write : writes) touch(write.value);
  RecordScan scan;
  if (decode_record_scan(input, &scan)) touch(scan.end);
  RecordPage page;
  (void)decode_record_page(input, &page);
  for (const ScanItem& item : page.items) touch(item.value);
  RecalledResults results;
  if (decode_recalled_results(input, &results) &&
      encode_recalled_results(results) != text_of(input)) {
    std::abort();
  }
  (void)decode_backup_report(text_of(input));
  LinkListing listing;
  if (take_link_listing(&input, &listing)) touch(input);
}

void decode_transactions(ByteView input) {
  TxnPart part;
  if (decode_program(input, &part)) {
    for (const KeyClaim& claim : claims_of(part.program)) touch(view_of(claim.key));
    (void)stamped(Buffer::copy_of(input), 1);
  }
  TxnList list;
  if (decode_txn_list(input, &list).ok() && encode_txn_list(list).text() != text_of(input)) {
    std::abort();
  }
  TxnReply reply;
  if (decode_txn_reply(input, &reply)) {
    for (const TxnOutcome& outcome : reply.outcomes[1]) touch(outcome.value);
  }
  TxnReadRequest read;
  (void)decode_txn_read(input, &read);
  TxnTable table;
  if (table.add_lock({}, string_of(input)).ok()) table.erase_lock({});
  Decision decision;
  (void)decode_decision(input, &decision);
  Floor floor;
  (void)decode_floor(input, &floor);
  OpenTxns open;
  if (open.add(1, input)) (void)open.maybe_partial();
}

void require(bool holds) {
  if (!holds) std::abort();
}

void decode_token(std::string_view text) {
  WatchToken token;
  if (!decode_watch_token(text, &token)) return;
  WatchToken again;
  require(decode_watch_token(encode_watch_token(token), &again));
  require(again == token);
}

void decode_events(ByteView input) {
  ChangeSet set;
  if (!decode_change_set(input, &set)) return;
  const std::string bytes = encode_change_set(set, {});
  ChangeSet again;
  require(decode_change_set(view_of(bytes), &again) && again.events.size() == set.events.size());
}

void decode_watches(ByteView input) {
  decode_token(text_of(input));
  // With a valid version and checksum, so that the fuzzer reaches the positions.
  for (const char version : {'\1', '\2'}) {
    std::string token = version + string_of(input);
    WireWriter writer(&token);
    writer.number(crc32c(view_of(token)));
    decode_token(to_base64(token));
  }
  decode_events(input);
  WatchRead read;
  if (decode_watch_read(input, &read)) (void)key_range_of(read.filter);
  WatchPage page;
  if (decode_watch_page(input, &page)) {
    for (const PositionedSet& each : page.sets) decode_events(each.set);
  }
  HistoryTable table;
  if (decode_history_table(input, &table).ok()) {
    require(encode_history_table(table) == text_of(input));
  }
  AreaCommand area;
  if (decode_area_command(input, &area).ok()) {
    require(encode_area_command(area).text() == text_of(input));
  }
  HistoryPosition position = 0;
  uint32_t piece = 0;
  (void)decode_history_piece_key(input, &position, &piece);
}

void decode_leases(ByteView input) {
  ShardTime stamp = 0;
  std::vector<LeaseStep> steps;
  if (decode_lease_steps(input, &stamp, &steps).ok()) {
    require(stamped(encode_lease_steps(steps), stamp).text() == text_of(input));
  }
  std::vector<LeaseResult> results;
  if (decode_lease_results(input, &results)) {
    require(encode_lease_results(results).text() == text_of(input));
  }
  LeaseRecord lease;
  if (decode_lease(input, &lease).ok()) {
    LeaseRecord again;
    require(decode_lease(view_of(encode_lease(lease)), &again).ok() && again == lease);
  }
  uint64_t count = 0;
  (void)decode_lease_count(input, &count);
  std::vector<DueKey> due;
  if (has_type(input, CommandType::sweep) && decode_sweep(input, &stamp, &due).ok()) {
    require(encode_sweep(stamp, due).text() == text_of(input));
  }
  DueKey timer;
  (void)decode_timer_key(input, &timer);
}

// Inside a valid report, so that the fuzzer need not guess the topic.
void decode_problem_ids(ByteView input) {
  NodeReport report;
  report.groups.resize(2);
  report.notices.push_back({grey::NoticeKind::fact, "kv.problem_ids", string_of(input)});
  std::vector<uint8_t> bytes;
  encode_report(report, &bytes);
  NodeReport again;
  require(decode_report({bytes.data(), bytes.size()}, &again));
}

void decode_diagnostics(ByteView input) {
  (void)decode_backup_time(input);
  for (const FactsKind kind : {FactsKind::traffic, FactsKind::health}) {
    NodeFacts facts;
    if (!decode_facts(kind, input, &facts)) continue;
    NodeFacts again;
    require(decode_facts(kind, view_of(encode_facts(kind, facts)), &again) && again == facts);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  decode_messages({data, size});
  decode_stored({data, size});
  decode_journal({data, size});
  decode_split({data, size});
  decode_transactions({data, size});
  decode_watches({data, size});
  decode_leases({data, size});
  decode_diagnostics({data, size});
  decode_problem_ids({data, size});
  return 0;
}
