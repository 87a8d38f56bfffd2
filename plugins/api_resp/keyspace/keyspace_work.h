// The base of the commands that walk a database.
#ifndef GREY_PLUGINS_API_RESP_KEYSPACE_WORK_H_
#define GREY_PLUGINS_API_RESP_KEYSPACE_WORK_H_

#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "connection.h"
#include "key_walk.h"
#include "work.h"

namespace grey::resp {

class KeyspaceWork : public Work, private KvDemand {
 public:
  KeyspaceWork(const Connection& connection, uint32_t database, bool stale)
      : Work(connection.protocol), source_{connection.context,
                                           connection.loop,
                                           connection.authentication.login(),
                                           database,
                                           stale,
                                           this} {}
  explicit KeyspaceWork(const Connection& connection)
      : KeyspaceWork(connection, connection.database, connection.stale) {}

  void begin(std::function<void()> done) final {
    done_ = std::move(done);
    start();
  }

 protected:
  static constexpr std::string_view kInterrupted = "TRYAGAIN the node is stopping";

  const KeySource& source() const { return source_; }
  // Leads to page_read() or page_failed().
  void read(const KeyRange& range, const PageLimits& limits) {
    if (is_cancelled) return fail(kInterrupted);
    read_keys(source_, range, limits, [this, self = shared_from_this()](KeyPage page) {
      if (page.error && is_cancelled) return fail(kInterrupted);
      page.error ? page_failed(*page.error) : page_read(std::move(page));
    });
  }
  void finish() { std::exchange(done_, nullptr)(); }
  virtual void fail(std::string_view error) {
    reply.error(error);
    finish();
  }

 private:
  uint32_t is_wanted() noexcept final { return is_cancelled ? 0 : 1; }
  virtual void start() = 0;
  virtual void page_read(KeyPage page) = 0;
  virtual void page_failed(const StoreError& error) { fail(error.text); }

  const KeySource source_;
  std::function<void()> done_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_KEYSPACE_WORK_H_
