// What the service keeps for itself, as `greyctl fsck` and `repair` see it: the record of the
// cluster; and whether each shard's state in the engine goes with its log.
#ifndef GREY_SERVICE_KV_RECORD_UPKEEP_H_
#define GREY_SERVICE_KV_RECORD_UPKEEP_H_

#include "grey/glue/plugin.h"
#include "grey/maintenance.h"
#include "layout/genesis_record.h"
#include "layout/shard_map.h"

namespace grey::kv {

class RecordUpkeep final : public InterfaceOf<Maintenance> {
 public:
  RecordUpkeep(Object* owner, Host* host)
      : InterfaceOf<Maintenance>(owner), host_(host), record_(owner, host) {}

  // --- grey::Maintenance. Where the engine has been started its partitions are looked at, too;
  // where it has not they count as empty.
  Status check(Examiner* examiner, ErrorText* error) noexcept override;
  Status repair(Examiner* examiner, ErrorText* error) noexcept override;

  ClusterRecord* record() { return &record_; }

 private:
  class Record final : public InterfaceOf<ClusterRecord> {
   public:
    Record(Object* owner, Host* host) : InterfaceOf<ClusterRecord>(owner), host_(host) {}
    Status member(uint32_t number, const char* node_id, MemberRecord* out) noexcept override;

   private:
    Host* host_;
  };

  Status check_restored(Examiner* examiner);
  Status compare_shards(const GenesisRecord& record, const ShardMap& map, Examiner* examiner,
                        ErrorText* error);

  Host* host_;
  Record record_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RECORD_UPKEEP_H_
