// The client-facing SDK interfaces. Each request runs as the client that `Source` selects.
#ifndef GREY_SERVICE_KV_SERVICE_INTERFACES_H_
#define GREY_SERVICE_KV_SERVICE_INTERFACES_H_

#include <cstddef>
#include <cstring>

#include "access/admin_requests.h"
#include "access/key_requests.h"
#include "access/keyspace_probe.h"
#include "access/keyspace_requests.h"
#include "access/lease_requests.h"
#include "access/watch_requests.h"
#include "grey/glue/plugin.h"
#include "grey/kv_stale_backup.h"

namespace grey::kv {

class ClientSource {
 public:
  virtual ClientContext* client_on(Loop* loop) = 0;

 protected:
  ~ClientSource() = default;
};

// Their references are those of `owner`, whose query() must call find().
class ServiceInterfaces {
 public:
  ServiceInterfaces(Object* owner, ClientSource* source)
      : service_(owner, source),
        txns_(owner, source),
        transactions_(owner, source),
        watches_(owner, source),
        leases_(owner, source),
        lease_sessions_(owner, source),
        versioned_(owner, source),
        probe_(owner, source),
        backups_(owner, source),
        chains_(owner, source),
        stale_(owner, source) {}

  // Not retained; null for other ids.
  Object* find(const char* interface_id) {
    if (std::strcmp(interface_id, KvService::kInterfaceId) == 0) return &service_;
    if (std::strcmp(interface_id, KvTxns::kInterfaceId) == 0) return &txns_;
    if (std::strcmp(interface_id, KvTransactions::kInterfaceId) == 0) return &transactions_;
    if (std::strcmp(interface_id, KvWatches::kInterfaceId) == 0) return &watches_;
    if (std::strcmp(interface_id, KvLeases::kInterfaceId) == 0) return &leases_;
    if (std::strcmp(interface_id, KvBackups::kInterfaceId) == 0) return &backups_;
    if (std::strcmp(interface_id, KvLeaseSessions::kInterfaceId) == 0) return &lease_sessions_;
    if (std::strcmp(interface_id, KvVersioned::kInterfaceId) == 0) return &versioned_;
    if (std::strcmp(interface_id, KvKeyspaceProbe::kInterfaceId) == 0) return &probe_;
    if (std::strcmp(interface_id, KvBackupChains::kInterfaceId) == 0) return &chains_;
    return std::strcmp(interface_id, KvStaleBackups::kInterfaceId) == 0 ? &stale_ : nullptr;
  }

 private:
  template <typename Interface>
  class Face : public InterfaceOf<Interface> {
   public:
    Face(Object* owner, ClientSource* source) : InterfaceOf<Interface>(owner), source_(source) {}

   protected:
    ~Face() = default;
    ClientContext* client(Loop* loop) const { return source_->client_on(loop); }

   private:
    ClientSource* const source_;
  };

  struct Keys final : Face<KvService> {
    using Face::Face;
    void submit(Loop* loop, const KvRequest* request, KvDone* done) noexcept override {
      submit_key_request(client(loop), *request, done);
    }
    void submit_range(Loop* loop, const KvRangeRequest* request,
                      KvRangeDone* done) noexcept override {
      submit_range_request(client(loop), *request, done);
    }
    void document(Loop* loop, const char* name, KvDocumentDone* done) noexcept override {
      request_document(client(loop), name, done);
    }
    void act(Loop* loop, const char* name, ByteView arguments, uint64_t deadline_ns,
             KvDocumentDone* done) noexcept override {
      request_action(client(loop), {name, string_of(arguments), deadline_ns}, done);
    }
  };

  struct Txns final : Face<KvTxns> {
    using Face::Face;
    void submit(Loop* loop, const KvTxnRequest* request, KvTxnDone* done) noexcept override {
      submit_txn_request(client(loop), *request, done);
    }
  };

  struct Transactions final : Face<KvTransactions> {
    using Face::Face;
    void submit(Loop* loop, const KvTxnRequest* request, const KvTxnOptions* options,
                KvTransactionDone* done) noexcept override {
      // The first version of the struct ends before `request_count`.
      KvTxnOptions known{};
      if (options) {
        const bool whole = options->struct_size >= sizeof(known);
        std::memcpy(&known, options, whole ? sizeof(known) : offsetof(KvTxnOptions, request_count));
      }
      submit_txn_request(client(loop), *request, known, done);
    }
  };

  struct Watches final : Face<KvWatches> {
    using Face::Face;
    KvWatch* open(Loop* loop, const KvWatchRequest* request, KvWatcher* watcher) noexcept override {
      return open_watch(client(loop), *request, watcher);
    }
  };

  struct Leases final : Face<KvLeases> {
    using Face::Face;
    void submit(Loop* loop, const KvLeaseRequest* request, KvLeaseDone* done) noexcept override {
      submit_lease_request(client(loop), *request, {}, done);
    }
  };

  struct LeaseSessions final : Face<KvLeaseSessions> {
    using Face::Face;
    void submit(Loop* loop, const KvLeaseRequest* request, const KvSession* session,
                KvLeaseDone* done) noexcept override {
      submit_lease_request(client(loop), *request, *session, done);
    }
  };

  struct Versioned final : Face<KvVersioned> {
    using Face::Face;
    bool is_serving(Loop* loop) noexcept override { return client(loop)->router()->serving(); }
    void submit(Loop* loop, const KvVersionedRequest* request,
                KvVersionedDone* done) noexcept override {
      submit_keyspace_request(client(loop), *request, done);
    }
    KvVersionedWatch* watch(Loop* loop, const KvVersionedWatchRequest* request,
                            KvVersionedWatcher* watcher) noexcept override {
      return open_keyspace_watch(client(loop), *request, watcher);
    }
  };

  struct Probe final : Face<KvKeyspaceProbe> {
    using Face::Face;
    void probe(Loop* loop, const KvProbeRequest* request, KvProbeDone* done) noexcept override {
      probe_keyspace(client(loop), *request, done);
    }
  };

  struct Chains final : Face<KvBackupChains> {
    using Face::Face;
    KvBackup* open(Loop* loop, const KvChainRequest* request,
                   KvBackupSink* sink) noexcept override {
      return open_backup(client(loop), {KvConsistency::linearizable, *request}, sink);
    }
  };

  template <typename Interface, KvConsistency kConsistency>
  struct Opener final : Face<Interface> {
    using Face<Interface>::Face;
    KvBackup* open(Loop* loop, KvBackupSink* sink) noexcept override {
      return open_backup(this->client(loop), {kConsistency}, sink);
    }
  };

  Keys service_;
  Txns txns_;
  Transactions transactions_;
  Watches watches_;
  Leases leases_;
  LeaseSessions lease_sessions_;
  Versioned versioned_;
  Probe probe_;
  Opener<KvBackups, KvConsistency::linearizable> backups_;
  Chains chains_;
  Opener<KvStaleBackups, KvConsistency::stale> stale_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SERVICE_INTERFACES_H_
