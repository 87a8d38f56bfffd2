#include <boost/json.hpp>

#include "change.h"
#include "etcd/keyspace_api.h"
#include "etcd/keyspace_ports.h"
#include "json_view.h"
#include "snapshot_view.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

int keyspace_create(Context& context) {
  const std::string name = checked_keyspace_name(context.values()[0]);
  const uint64_t port = context.number("port", 0, 1, UINT16_MAX);
  boost::json::object body{{"name", name}};
  if (port != 0) body["port"] = port;
  if (!approve(context, {"create the keyspace " + name, "keyspaces/create", body})) return kDone;
  const std::string text =
      context.api().call_with_retries(keyspace_request(context, "POST", "keyspaces", body)).body;
  const boost::json::value keyspace = parse_document(text);
  context.set_changed(is_true(keyspace, "created") || is_true(keyspace, "changed"));
  if (port != 0) require_port_support(keyspace);
  if (context.json()) {
    context.print_verbatim(text);
  } else {
    context.out() << (is_true(keyspace, "created") ? "Created the keyspace " + name
                                                   : "The keyspace " + name + " already exists")
                  << " in shard " << field(keyspace, "shard") << ".\n";
    print_listeners(keyspace, context.out(), context.err());
  }
  if (port != 0) require_a_listener(keyspace);
  return kDone;
}

int keyspace_list(Context& context) {
  const std::string text = list_keyspaces(context);
  if (context.json()) {
    context.print_verbatim(text);
    return kDone;
  }
  const boost::json::value document = parse_document(text);
  Table table({"NAME", "STATE", "SHARD", "KEYS", "SIZE", "HISTORY", "REVISION", "COMPACTED",
               "HISTORY LIMIT", "PORT", "SERVED BY"});
  for (const boost::json::value& each : array_field(document, "keyspaces")) {
    const boost::json::value* limit = member(each, "history_limit_bytes");
    const bool has_limit = limit != nullptr && !limit->is_null();
    table.add_row({field(each, "name"), field(each, "state"), field(each, "shard"),
                   field(each, "keys"), size_text(count_field(each, "bytes")),
                   size_text(count_field(each, "history_bytes")), field(each, "revision"),
                   field(each, "compacted_revision"),
                   has_limit ? size_text(count_field(each, "history_limit_bytes")) : "-",
                   ports_cell(each), serving_nodes_cell(each)});
  }
  table.print(context.out(), context.colour());
  return kDone;
}

void confirm_keyspace_deletion(Context& context, const std::string& name) {
  if (context.has("yes")) return;
  if (!context.in_is_terminal() || !context.err_is_terminal()) {
    throw Failure(kUsage, "this deletes all keys of the keyspace " + name + "; confirm with --yes");
  }
  context.err() << "This deletes all keys and leases of the keyspace. Type its name to continue: "
                << std::flush;
  std::string reply;
  std::getline(context.in(), reply);
  if (reply != name) throw Failure(kFailed, "cancelled; nothing was changed");
}

int keyspace_delete(Context& context) {
  const std::string name = checked_keyspace_name(context.values()[0]);
  const AdminChange change{"delete the keyspace " + name, "keyspaces/delete", {{"name", name}}};
  if (context.is_dry_run() && !approve(context, change)) return kDone;
  confirm_keyspace_deletion(context, name);
  context.set_changed(true);
  delete_keyspace(context, name);
  context.out() << (context.json() ? R"({"done":true})" : "Deleted the keyspace " + name + ".")
                << '\n';
  return kDone;
}

}  // namespace

Command etcd_keyspace_create_command() {
  return {.words = {"etcd", "keyspace", "create"},
          .arguments = "NAME",
          .min_arguments = 1,
          .max_arguments = 1,
          .summary = "Create a keyspace for etcd clients",
          .details =
              "To its clients, a keyspace is a separate etcd cluster. The keyspace default is\n"
              "created on first use. With --port, every node with the etcd plugin serves it\n"
              "without a restart, on the host of plugins.options.etcd.address. A node that\n"
              "cannot open the port keeps trying; the command exits 1 if no node serves it.\n"
              "For a keyspace that exists, the command only sets or changes the port.",
          .flags = {{.name = "port",
                     .value = "N",
                     .help = "serve it on this port; needs feature level 5"}},
          .examples = {{"greyctl etcd keyspace create staging --port 2479",
                        "one for a second application"}},
          .run = keyspace_create};
}

Command etcd_keyspace_list_command() {
  return {.words = {"etcd", "keyspace", "list"},
          .arguments = "",
          .summary = "List the keyspaces with their shards, sizes, revisions and ports",
          .details =
              "SIZE counts the current keys and values, and HISTORY what compaction frees.\n"
              "Above HISTORY LIMIT, the oldest history is compacted early. SERVED BY counts\n"
              "the responding nodes that listen for the keyspace.",
          .flags = {},
          .examples = {{"greyctl etcd keyspace list", "show all keyspaces"}},
          .run = keyspace_list};
}

Command etcd_keyspace_delete_command() {
  return {
      .words = {"etcd", "keyspace", "delete"},
      .arguments = "NAME",
      .min_arguments = 1,
      .max_arguments = 1,
      .choices = {.listed = &kKeyspaceNames},
      .summary = "Delete a keyspace with its keys, leases and history",
      .details =
          "Waits until it is gone; the cluster also finishes an interrupted deletion.\n"
          "The port from keyspace create --port is closed. Exits 4 if there is no such keyspace.",
      .flags = {{.name = "yes", .value = "", .help = "do not ask for confirmation", .letter = 'y'}},
      .examples = {{"greyctl etcd keyspace delete staging --yes", "delete it from a script"}},
      .run = keyspace_delete};
}

}  // namespace greyctl
