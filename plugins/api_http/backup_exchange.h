// GET /v1/snapshot: a backup of the whole cluster, as the service makes it.
#ifndef GREY_PLUGINS_API_HTTP_BACKUP_EXCHANGE_H_
#define GREY_PLUGINS_API_HTTP_BACKUP_EXCHANGE_H_

#include <functional>
#include <memory>
#include <utility>

#include "body_source.h"
#include "exchange.h"
#include "grey/kv_backup.h"

namespace grey::http {

// Answers when the first piece is there, so that what goes wrong before it is an ordinary answer.
class BackupExchange final : public Exchange {
 public:
  using Open = std::function<KvBackup*(KvBackupSink*)>;
  // The response for a backup that ends before its first piece.
  using Ended = std::function<Response(KvCode, const char* message)>;

  BackupExchange(Open open, bool in_chunks, Ended ended = kv_error_response)
      : open_(std::move(open)), ended_(std::move(ended)), in_chunks_(in_chunks) {}

 private:
  class Body;

  void run() override;
  void began();
  void ended_early(KvCode code, const char* message);

  Open open_;
  Ended ended_;
  const bool in_chunks_;
  std::shared_ptr<Body> body_;
};

// The head of a backup, without making one.
Response backup_head(bool in_chunks);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_BACKUP_EXCHANGE_H_
