#include "verbs/verbs.h"
#include "command_table.h"
#include "encryption/commands.h"

namespace greyctl {
namespace {

using enum Effect;

// Flags, confirmation, JSON output and the help follow from this table; see command.h.
const std::vector<TaskGroup> kCommandTable = {
    {"Keys",
     {
         {kv_get_command, reads},
         {kv_put_command, changes},
         {kv_del_command, irreversible, kRemoves},
         {kv_scan_command, reads},
         {kv_count_command, reads},
         {kv_incr_command, changes},
         {kv_ttl_command, changes},
         {kv_txn_command, changes},
         {kv_export_command, writes_files},
         {kv_import_command, irreversible},
         {kv_watch_command, reads, kStreams},
     }},
    {"Leases, locks and elections",
     {
         {lease_grant_command, changes},
         {lease_keep_alive_command, changes},
         {lease_revoke_command, irreversible, kRemoves},
         {lease_show_command, reads},
         {lease_list_command, reads},
         {lock_command, changes, kStreams},
         {elect_command, changes, kStreams},
     }},
    {"Monitor and diagnose",
     {
         {cluster_status_command, reads},
         {cluster_members_command, reads},
         {cluster_leader_command, reads},
         {cluster_replication_command, reads},
         {cluster_events_command, reads},
         {cluster_wait_command, reads},
         {doctor_command, writes_files},
         {top_command, reads, kStreams},
         {bench_command, changes},
     }},
    {"Scale, maintain and upgrade",
     {
         {cluster_add_member_command, changes, kStartsJob},
         {cluster_remove_member_command, irreversible, kStartsJob | kRemoves},
         {cluster_replace_member_command, irreversible, kStartsJob},
         {cluster_split_command, irreversible, kStartsJob},
         {cluster_jobs_command, changes},
         {cluster_set_command, changes},
         {cluster_transfer_leader_command, changes},
         {cluster_finalize_command, irreversible, kStartsJob},
         {cluster_rename_reserved_keys_command, irreversible},
     }},
    {"Access control and certificates",
     {
         {access_role_set_command, changes},
         {access_role_list_command, reads},
         {access_role_delete_command, changes, kRemoves},
         {access_token_create_command, changes},
         {access_token_list_command, reads},
         {access_token_rotate_command, irreversible},
         {access_token_revoke_command, irreversible, kRemoves},
         {access_grant_command, changes},
         {access_grants_command, reads},
         {access_revoke_command, changes, kRemoves},
         {access_enable_command, changes},
         {access_disable_command, changes},
         {access_status_command, reads},
         {access_whoami_command, reads},
         {access_audit_command, reads},
         {certs_create_command, writes_files},
         {certs_renew_command, writes_files},
         {certs_status_command, reads},
         {cluster_rotate_gossip_key_command, changes, kStartsJob},
     }},
    {"Encryption at rest",
     {
         {encryption::status_command, reads},
         {encryption::rotate_command, changes},
         {encryption::rewrite_command, changes},
         {encryption::decrypt_command, writes_files},
         {encryption::fingerprint_command, reads},
     }},
    {"Quotas and etcd keyspaces",
     {
         {quota_set_command, changes},
         {quota_list_command, reads},
         {quota_delete_command, changes, kRemoves},
         {etcd_keyspace_create_command, changes},
         {etcd_keyspace_list_command, reads},
         {etcd_keyspace_delete_command, irreversible, kRemoves},
         {etcd_keyspace_restore_command, irreversible},
         {etcd_migrate_command, changes},
     }},
    {"Back up and restore",
     {
         {backup_run_command, changes, kStreams},
         {backup_list_command, reads},
         {backup_verify_command, reads},
         {backup_fetch_command, writes_files},
         {backup_restore_command, irreversible},
         {snapshot_create_command, writes_files},
         {snapshot_restore_command, writes_files},
         {snapshot_inspect_command, reads},
     }},
    {"Repair and recover",
     {
         {cluster_verify_command, changes},
         {fsck_command, reads},
         {repair_command, writes_files},
         {recover_plan_command, writes_files},
         {recover_apply_command, irreversible},
         {recover_acknowledge_command, changes},
     }},
    {"Configuration and plugins",
     {
         {config_check_command, reads},
         {config_init_command, reads, kPrintsText},
         {completion_command, reads, kPrintsText},
         {plugin_list_command, reads},
         {plugin_inspect_command, reads},
         {plugin_new_command, writes_files, kPrintsText},
         {plugin_test_command, reads},
     }},
};

}  // namespace

const std::vector<Command>& all_commands() {
  static const std::vector<Command> commands = commands_of(kCommandTable);
  return commands;
}

}  // namespace greyctl
