#include "backup_exchange.h"

#include <optional>
#include <utility>

namespace grey::http {

class BackupExchange::Body final : public BodySource, private KvBackupSink {
 public:
  Body(BackupExchange* exchange, const Open& open)
      : exchange_(exchange), backup_(Ref<KvBackup>::adopt(open(this))) {
    backup_->next();
  }

  void next(BodySink* sink) override {
    sink_ = sink;
    asked_ = true;
    tell();
  }

 private:
  // What comes waits until the session asks for it. Whoever is told may destroy this.
  void piece(const BufferRef* bytes) noexcept override {
    ready_ = Buffer(*bytes);
    if (exchange_) return std::exchange(exchange_, nullptr)->began();
    tell();
  }
  void ended(KvCode code, const char* message) noexcept override {
    if (exchange_) return std::exchange(exchange_, nullptr)->ended_early(code, message);
    end_ = code;
    tell();
  }
  void tell() {
    if (!asked_) return;
    if (ready_) {
      asked_ = false;
      const Buffer piece = *std::exchange(ready_, std::nullopt);
      backup_->next();
      sink_->body_piece(piece);
    } else if (end_) {
      asked_ = false;
      sink_->body_ended(*end_ == KvCode::ok);
    }
  }

  BackupExchange* exchange_;  // until the first piece has come
  Ref<KvBackup> backup_;
  std::optional<Buffer> ready_;  // made while the client takes the one before
  std::optional<KvCode> end_;
  BodySink* sink_ = nullptr;
  bool asked_ = false;  // by the session
};

void BackupExchange::run() {
  body_ = std::make_shared<Body>(this, open_);
}

void BackupExchange::ended_early(KvCode code, const char* message) {
  const std::shared_ptr<Body> body = std::move(body_);
  finish(ended_(code, message));
}

void BackupExchange::began() {
  const std::shared_ptr<Body> body = std::move(body_);
  Response response = backup_head(in_chunks_);
  response.source = body;
  finish(std::move(response));
}

Response backup_head(bool in_chunks) {
  struct NoBody final : BodySource {
    void next(BodySink* sink) override { sink->body_ended(true); }
  };
  Response response;
  response.content_type = "application/octet-stream";
  response.source = std::make_shared<NoBody>();
  response.in_chunks = in_chunks;
  return response;
}

}  // namespace grey::http
