#include <troupe/runtime/http/server/item_writer.hpp>

#include <mutex>
#include <utility>
#include <vector>

#include <troupe/runtime/http/gateway/memory_account.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>
#include <troupe/runtime/http/server/stream_writer.hpp>

namespace troupe::http {

namespace {

using proto::TopicItem;

constexpr std::string_view gap_event = "data: {\"kind\":\"gap\"}\n\n";

// A browser that has seen an id names it when it connects again.
std::string item_event(const TopicItem& item) {
  if (item.kind() == TopicItem::GAP)
    return std::string{gap_event};
  bool is_welcome = item.kind() == TopicItem::WELCOME;
  auto [text, remark] = proto_to_json(item.type(), item.payload());
  json rest{{"kind", is_welcome ? "welcome" : "publication"},
            {"type", item.type()}};
  if (!remark.empty())
    rest["detail"] = remark;
  auto fields = to_text(rest);
  fields.back() = ',';
  return (is_welcome ? "id: welcome\ndata: " : "data: ") + fields
         + "\"message\":" + text.value_or("null") + "}\n\n";
}

// A browser connects again unless its page closes the stream.
std::string last_event(const api_error& why, bool is_transient) {
  return std::string{is_transient ? "" : "retry: 10000\n"}
         + "event: end\ndata: " + to_line(body_of(why)) + '\n';
}

class item_writer final : public stream_writer {
public:
  item_writer(lent_connection connection, item_stream subscription)
      : stream_writer(std::move(connection), {"text/event-stream"}),
        region_(std::move(subscription.region)),
        request_(std::move(subscription.request)),
        memory_(lent().core->open_client_account()) {
    if (subscription.begins_with_gap)
      first_ += gap_event;
  }

private:
  struct portion {
    std::mutex mutex;
    std::vector<TopicItem> items;

    std::vector<TopicItem> take() {
      std::lock_guard guard{mutex};
      return std::exchange(items, {});
    }
  };

  client_backend& node() { return *lent().core->api().backend().clients(); }

  void subscribe(std::function<void()> wake) override {
    handle_ =
        node().subscribe(region_, std::move(request_),
                         [to = next_, wake = std::move(wake)](auto items) {
                           {
                             std::lock_guard guard{to->mutex};
                             for (auto* one : items)
                               to->items.push_back(*one);
                           }
                           wake();
                         });
  }

  std::optional<api_error> refusal() {
    auto who = lent().identify();
    if (!who)
      return who.error();
    auto why = who->refusal(role::send, region_);
    return why ? why : who->refusal(role::data, region_);
  }

  piece next() override {
    memory_.release();
    if (!first_.empty())
      return {std::exchange(first_, {})};
    if (std::exchange(has_written_portion_, false))
      handle_->resume();
    if (auto why = refusal())
      return {last_event(*why, false), true};
    if (auto why = node().why_stranded();
        why && !node().regions_that_keep_running().contains(region_))
      return {last_event(to_api(why), true), true};
    piece out;
    for (auto& item : next_->take()) {
      auto code = static_cast<errc>(item.code());
      out.is_last = item.kind() == TopicItem::END;
      out.text += out.is_last ? last_event({to_api(code), item.payload()},
                                           protocol::is_transient(code))
                              : item_event(item);
    }
    if (!memory_.grow(out.text.size()))
      return {last_event({api_errc::overloaded,
                          "the node's buffers for clients are full"},
                         false),
              true};
    has_written_portion_ = !out.text.empty();
    return out;
  }

  std::string heartbeat() override { return ":\n\n"; }

  const std::string region_;
  v1::Subscribe request_; // until it is sent
  std::string first_ = "retry: 500\n\n";
  const std::shared_ptr<portion> next_ = std::make_shared<portion>();
  memory_lease memory_;
  std::unique_ptr<calls::stream_handle> handle_;
  bool has_written_portion_ = false;
};

} // namespace

std::shared_ptr<long_response> write_items(lent_connection connection,
                                           item_stream subscription) {
  auto writer = std::make_shared<item_writer>(std::move(connection),
                                              std::move(subscription));
  writer->start();
  return writer;
}

} // namespace troupe::http
