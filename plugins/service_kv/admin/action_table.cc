#include "admin/action_table.h"

#include <algorithm>

#include "admin/access_arguments.h"
#include "admin/argument_traits.h"
#include "admin/cluster_arguments.h"
#include "admin/cluster_settings.h"
#include "admin/data_arguments.h"
#include "layout/access_rules.h"
#include "layout/backup_reports.h"
#include "layout/keyspace_levels.h"
#include "layout/quota_limits.h"
#include "layout/split_record.h"
#include "request/record_scan.h"

namespace grey::kv {

template <>
struct ArgumentTraits<action::ChangeSettings> {
  static const Schema* schema() {
    static const Schema kSchema = [] {
      Schema out{.kind = ValueKind::object, .field_noun = "setting"};
      for (const ClusterSetting& setting : all_cluster_settings()) {
        const Schema* type =
            setting.is_boolean ? ArgumentTraits<bool>::schema() : ArgumentTraits<int64_t>::schema();
        out.fields.push_back({setting.name, type, false, setting.has_default});
      }
      return out;
    }();
    return &kSchema;
  }

  static action::ChangeSettings read(const boost::json::value& value) {
    action::ChangeSettings out;
    for (const auto& field : value.get_object()) {
      const bool* flag = field.value().if_bool();
      out.values.emplace(field.key(), flag ? std::optional<int64_t>(*flag ? 1 : 0)
                                           : long_integer_of(field.value()));
    }
    return out;
  }
};

namespace action {
namespace {

using Needs = KvPermission;
using Kind = AdminKind;
using On = ExecutingNode;
using Unknown = UnknownFields;

constexpr DryRunForms kNoDryRun;
constexpr DryRunForms kPreview{true};
constexpr DryRunForms kPreviewOrPlan{true, "plan"};
constexpr DryRunForms kPreviewOrDryRun{true, "dry_run"};

constexpr LevelRequirement kAccess{kAccessLevel, "access control requires"};
constexpr LevelRequirement kAuditFiles{
    kAccessLevel, "the events are only in the node logs, because the audit files require"};
constexpr LevelRequirement kBackupReports{kBackupReportLevel, "backup reports require"};
constexpr LevelRequirement kKeyspaces{kKeyspaceLevel, "versioned keyspaces require"};
constexpr LevelRequirement kLeaseListings{kRecordScanLevel,
                                          "listing leases and their keys requires"};
constexpr LevelRequirement kQuotas{kQuotaLevel, "quotas require"};
constexpr LevelRequirement kSplits{kSplitLevel, "shard splits require"};
constexpr LevelRequirement kTokenRotation{kTokenRotationLevel, "token rotation requires"};

template <typename Arguments>
ArgumentType takes() {
  using Traits = ArgumentTraits<Arguments>;
  return {&typeid(Arguments), Traits::schema(),
          [](const boost::json::value& checked) { return std::any(Traits::read(checked)); }};
}

const ActionDeclaration kActions[] = {
    {"members/add", takes<AddMember>(), Needs::cluster_write, Kind::change, On::control_leader,
     Unknown::ignored, kPreviewOrPlan},
    {"members/remove", takes<RemoveMember>(), Needs::cluster_write, Kind::change,
     On::control_leader, Unknown::ignored, kPreviewOrPlan},
    {"jobs/list", takes<ListJobs>(), Needs::cluster_read, Kind::report, On::control_leader,
     Unknown::ignored},
    {"jobs/get", takes<GetJob>(), Needs::cluster_read, Kind::report, On::control_leader,
     Unknown::ignored},
    {"jobs/cancel", takes<CancelJob>(), Needs::cluster_write, Kind::change, On::control_leader,
     Unknown::ignored, kPreview},
    {"settings/get", takes<GetSettings>(), Needs::cluster_read, Kind::report, On::receiver,
     Unknown::ignored},
    {"settings", takes<ChangeSettings>(), Needs::cluster_write, Kind::change, On::control_leader,
     Unknown::refused, kPreview},
    {"finalize", takes<Finalize>(), Needs::cluster_write, Kind::change, On::control_leader,
     Unknown::ignored, kPreview},
    {"rotate-gossip-key", takes<RotateGossipKey>(), Needs::cluster_write, Kind::change,
     On::control_leader, Unknown::ignored, kPreview},
    {"split", takes<Split>(), Needs::cluster_write, Kind::change, On::control_leader,
     Unknown::refused, kPreviewOrDryRun, kSplits},
    {"transfer", takes<Transfer>(), Needs::cluster_write, Kind::change, On::receiver,
     Unknown::refused, kPreview},
    {"verify", takes<Verify>(), Needs::cluster_write, Kind::change, On::receiver, Unknown::ignored,
     kPreview},

    // Recovery checks the level of the data directories, because the control state may be lost.
    {"recover/plan", takes<PlanRecovery>(), Needs::cluster_write, Kind::recovery, On::receiver,
     Unknown::ignored},
    {"recover/apply", takes<ApplyRecovery>(), Needs::cluster_write, Kind::recovery, On::receiver,
     Unknown::ignored, kPreview},
    {"recover/acknowledge", takes<AcknowledgeRecovery>(), Needs::cluster_write, Kind::recovery,
     On::receiver, Unknown::ignored, kPreview},

    {"encryption/status", takes<GetEncryptionStatus>(), Needs::cluster_read, Kind::report,
     On::every_member, Unknown::refused},
    {"encryption/rotate", takes<RotateKeys>(), Needs::admin, Kind::recovery, On::every_member,
     Unknown::refused, kPreview},
    {"encryption/rewrite", takes<RewriteFiles>(), Needs::admin, Kind::recovery, On::every_member,
     Unknown::refused, kPreview},
    {"encryption/decrypt", takes<DecryptExport>(), Needs::admin, Kind::change, On::receiver,
     Unknown::ignored},

    {"backups/list", takes<ListBackups>(), Needs::cluster_read, Kind::report, On::receiver,
     Unknown::ignored},
    // Not a `change`: a report every minute would crowd out the audit log.
    {"backups/report", takes<ReportBackup>(), Needs::read_all, Kind::report, On::receiver,
     Unknown::refused, kNoDryRun, kBackupReports},
    {"backups/forget", takes<ForgetBackup>(), Needs::cluster_write, Kind::change, On::receiver,
     Unknown::ignored, kPreview, kBackupReports},

    {"restores/capacity", takes<GetRestoreCapacity>(), Needs::connect, Kind::report, On::receiver,
     Unknown::refused},
    // Its handler audits it at a limited rate, so that no client can displace other events.
    {"restores/record", takes<RecordRestore>(), Needs::connect, Kind::data, On::receiver,
     Unknown::refused},

    {"quotas/list", takes<ListQuotas>(), Needs::cluster_read, Kind::report, On::receiver,
     Unknown::ignored},
    {"quotas/set", takes<SetQuota>(), Needs::admin, Kind::change, On::receiver, Unknown::refused,
     kPreview, kQuotas},
    {"quotas/delete", takes<DeleteQuota>(), Needs::admin, Kind::change, On::receiver,
     Unknown::ignored, kPreview, kQuotas},

    {"keyspaces/list", takes<ListKeyspaces>(), Needs::cluster_read, Kind::report, On::receiver,
     Unknown::ignored, kNoDryRun, kKeyspaces},
    {"keyspaces/create", takes<CreateKeyspace>(), Needs::admin, Kind::change, On::receiver,
     Unknown::ignored, kPreview, kKeyspaces},
    {"keyspaces/delete", takes<DeleteKeyspace>(), Needs::admin, Kind::change, On::receiver,
     Unknown::ignored, kPreview, kKeyspaces},
    {"keyspaces/import", takes<ImportStep>(), Needs::admin, Kind::change, On::receiver,
     Unknown::ignored, kNoDryRun, kKeyspaces},
    {"keyspaces/items", takes<ImportItems>(), Needs::admin, Kind::data, On::receiver,
     Unknown::ignored, kNoDryRun, kKeyspaces},
    {"reserved-keys/count", takes<CountReservedKeys>(), Needs::cluster_read, Kind::report,
     On::receiver, Unknown::ignored},
    {"reserved-keys/rename", takes<RenameReservedKeys>(), Needs::admin, Kind::change,
     On::control_leader, Unknown::refused, kPreviewOrPlan},

    {"leases/list", takes<ListLeases>(), Needs::connect, Kind::lease_listing, On::receiver,
     Unknown::ignored, kNoDryRun, kLeaseListings},
    {"leases/keys", takes<ListLeaseKeys>(), Needs::connect, Kind::lease_listing, On::receiver,
     Unknown::ignored, kNoDryRun, kLeaseListings},

    {"access/whoami", takes<WhoAmI>(), Needs::connect, Kind::report, On::receiver,
     Unknown::ignored},
    {"access/status", takes<GetAccessStatus>(), Needs::cluster_read, Kind::report, On::receiver,
     Unknown::ignored},
    {"access/audit", takes<ReadAuditLog>(), Needs::admin, Kind::report, On::receiver,
     Unknown::ignored, kNoDryRun, kAuditFiles},
    {"access/enable", takes<EnableAccess>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
    {"access/disable", takes<DisableAccess>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
    {"access/roles/list", takes<ListRoles>(), Needs::admin, Kind::report, On::receiver,
     Unknown::ignored},
    {"access/roles/set", takes<SetRole>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
    {"access/roles/delete", takes<DeleteRole>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
    {"access/tokens/list", takes<ListTokens>(), Needs::admin, Kind::report, On::receiver,
     Unknown::ignored},
    {"access/tokens/create", takes<CreateToken>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
    {"access/tokens/rotate", takes<RotateToken>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kTokenRotation},
    {"access/tokens/revoke", takes<RevokeToken>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
    {"access/grants/list", takes<ListGrants>(), Needs::admin, Kind::report, On::receiver,
     Unknown::ignored},
    {"access/grants/add", takes<AddGrant>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
    {"access/grants/revoke", takes<RevokeGrant>(), Needs::admin, Kind::change, On::receiver,
     Unknown::refused, kPreview, kAccess},
};

}  // namespace
}  // namespace action

std::span<const ActionDeclaration> all_actions() {
  return action::kActions;
}

const ActionDeclaration* find_action(std::string_view name) {
  const bool is_preview = name.starts_with(kPreviewPrefix);
  if (is_preview) name.remove_prefix(kPreviewPrefix.size());
  const auto* found = std::ranges::find(action::kActions, name, &ActionDeclaration::name);
  if (found == std::end(action::kActions)) return nullptr;
  return !is_preview || found->dry_run.has_preview ? found : nullptr;
}

}  // namespace grey::kv
