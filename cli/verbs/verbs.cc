#include "verbs/verbs.h"

#include "failure.h"

namespace greyctl {

const std::vector<Command>& all_commands() {
  static const std::vector<Command> commands = {
      cluster_status_command(),
      cluster_members_command(),
      cluster_leader_command(),
      cluster_replication_command(),
      cluster_add_member_command(),
      cluster_remove_member_command(),
      cluster_replace_member_command(),
      cluster_jobs_command(),
      cluster_set_command(),
      cluster_finalize_command(),
      cluster_rotate_gossip_key_command(),
      cluster_wait_command(),
      cluster_transfer_leader_command(),
      cluster_verify_command(),
      kv_get_command(),
      kv_put_command(),
      kv_del_command(),
      kv_scan_command(),
      kv_count_command(),
      kv_incr_command(),
      kv_ttl_command(),
      kv_txn_command(),
      kv_export_command(),
      kv_import_command(),
      kv_watch_command(),
      access_role_set_command(),
      access_role_list_command(),
      access_role_delete_command(),
      access_token_create_command(),
      access_token_list_command(),
      access_token_revoke_command(),
      access_grant_command(),
      access_grants_command(),
      access_revoke_command(),
      access_enable_command(),
      access_disable_command(),
      access_status_command(),
      access_whoami_command(),
      access_audit_command(),
      plugin_list_command(),
      plugin_inspect_command(),
      plugin_new_command(),
      plugin_test_command(),
      snapshot_create_command(),
      snapshot_restore_command(),
      snapshot_inspect_command(),
      recover_plan_command(),
      recover_apply_command(),
      recover_acknowledge_command(),
      fsck_command(),
      repair_command(),
      config_check_command(),
      config_init_command(),
      certs_create_command(),
      certs_status_command(),
      bench_command(),
  };
  return commands;
}

void not_implemented(const std::string& command, const std::string& instead, ExitCode exit_code) {
  throw Failure(exit_code, command + ": not implemented in this version; " + instead);
}

}  // namespace greyctl
