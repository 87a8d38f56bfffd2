// Every command of greyctl.
#ifndef GREY_CLI_VERBS_VERBS_H_
#define GREY_CLI_VERBS_VERBS_H_

#include <string>
#include <vector>

#include "command.h"
#include "failure.h"

namespace greyctl {

Command cluster_status_command();
Command cluster_members_command();
Command cluster_leader_command();
Command cluster_replication_command();
Command cluster_add_member_command();
Command cluster_remove_member_command();
Command cluster_replace_member_command();
Command cluster_split_command();
Command cluster_jobs_command();
Command cluster_events_command();
Command cluster_set_command();
Command cluster_finalize_command();
Command cluster_rename_reserved_keys_command();
Command cluster_rotate_gossip_key_command();
Command cluster_wait_command();
Command cluster_transfer_leader_command();
Command cluster_verify_command();
Command kv_get_command();
Command kv_put_command();
Command kv_del_command();
Command kv_scan_command();
Command kv_count_command();
Command kv_incr_command();
Command kv_ttl_command();
Command kv_txn_command();
Command kv_export_command();
Command kv_import_command();
Command kv_watch_command();
Command lease_grant_command();
Command lease_keep_alive_command();
Command lease_revoke_command();
Command lease_show_command();
Command lease_list_command();
Command lock_command();
Command elect_command();
Command access_role_set_command();
Command access_role_list_command();
Command access_role_delete_command();
Command access_token_create_command();
Command access_token_list_command();
Command access_token_rotate_command();
Command access_token_revoke_command();
Command access_grant_command();
Command access_grants_command();
Command access_revoke_command();
Command access_enable_command();
Command access_disable_command();
Command access_status_command();
Command access_whoami_command();
Command access_audit_command();
Command plugin_list_command();
Command plugin_inspect_command();
Command plugin_new_command();
Command plugin_test_command();
Command snapshot_create_command();
Command snapshot_restore_command();
Command snapshot_inspect_command();
Command backup_run_command();
Command backup_list_command();
Command backup_verify_command();
Command backup_fetch_command();
Command backup_restore_command();
Command recover_plan_command();
Command recover_apply_command();
Command recover_acknowledge_command();
Command quota_set_command();
Command quota_list_command();
Command quota_delete_command();
Command etcd_keyspace_create_command();
Command etcd_keyspace_list_command();
Command etcd_keyspace_delete_command();
Command etcd_keyspace_restore_command();
Command etcd_migrate_command();
Command top_command();
Command doctor_command();
Command fsck_command();
Command repair_command();
Command config_check_command();
Command config_init_command();
Command completion_command();
Command certs_create_command();
Command certs_renew_command();
Command certs_status_command();
Command bench_command();

// All of them, in the order of the help text.
const std::vector<Command>& all_commands();

}  // namespace greyctl

#endif  // GREY_CLI_VERBS_VERBS_H_
