#include <troupe/runtime/ctl/store/backup_store.hpp>

#include <algorithm>
#include <future>

#include <troupe/runtime/ctl/output/failure.hpp>
#include <troupe/runtime/ctl/store/s3_listing.hpp>

namespace troupe::ctl {

namespace {

using header_map = std::map<std::string, std::string>;

bool has_object(s3_client& client, const std::string& key) {
  return client
             .send({.method = "GET",
                    .key = key,
                    .headers = {{"range", "bytes=0-0"}},
                    .tolerated = {"NoSuchKey", "InvalidObjectState"}})
             .error
         != "NoSuchKey";
}

/// Uploads a small file at once, and a large one in parts. One part is sent
/// while the next is filled.
class s3_writer final : public backup_store::writer {
public:
  s3_writer(s3_client& client, std::string key, header_map headers)
      : client_(client), key_(std::move(key)), headers_(std::move(headers)) {}

  // The service would keep the parts, and charge for them.
  ~s3_writer() override {
    if (sending_.valid())
      sending_.wait();
    if (!upload_.empty())
      client_.try_once({"DELETE", key_, {{"uploadId", upload_}}});
  }

  void append(std::string_view bytes) override {
    while (filling_.size() + bytes.size() > part_bytes()) {
      auto room = part_bytes() - filling_.size();
      filling_.reserve(part_bytes());
      filling_ += bytes.substr(0, room);
      bytes.remove_prefix(room);
      send_part();
    }
    if (filling_.size() + bytes.size()
        > part_bytes() / 8) // or doubling would overshoot
      filling_.reserve(part_bytes());
    filling_ += bytes;
  }

  void commit() override {
    if (upload_.empty())
      return void(client_.send({"PUT", key_, {}, headers_, filling_}));
    send_part();
    await_part();
    auto list =
        "<CompleteMultipartUpload>" + parts_ + "</CompleteMultipartUpload>";
    auto answer = client_.send({.method = "POST",
                                .key = key_,
                                .query = {{"uploadId", upload_}},
                                .body = list,
                                .tolerated = {"NoSuchUpload"},
                                .result = "CompleteMultipartUploadResult"});
    upload_.clear();
    // An earlier attempt may have succeeded.
    if (!answer.error.empty() && !has_object(client_, key_))
      throw failure{exit_code::refused,
                    "the service has lost the upload of " + key_};
  }

private:
  // An upload has at most 10,000 parts, which makes 2 TiB. Some services take
  // only parts of one size, and so 62 GiB.
  std::size_t part_bytes() const {
    return std::size_t{16} << (20 + std::max(part_count_ / 1000, 3) - 3);
  }

  void send_part() {
    if (upload_.empty())
      upload_ = client_
                    .send({.method = "POST",
                           .key = key_,
                           .query = {{"uploads", ""}},
                           .headers = headers_,
                           .result = "InitiateMultipartUploadResult"})
                    .result.get("UploadId", "");
    if (upload_.empty())
      throw failure{exit_code::refused,
                    "the service has not begun the upload of " + key_};
    await_part();
    sent_.swap(filling_);
    filling_.clear();
    sending_ = std::async(
        std::launch::async, [this, number = std::to_string(++part_count_)] {
          auto etag =
              client_
                  .send({"PUT",
                         key_,
                         {{"partNumber", number}, {"uploadId", upload_}},
                         {},
                         sent_})
                  .etag;
          return "<Part><PartNumber>" + number + "</PartNumber><ETag>" + etag
                 + "</ETag></Part>";
        });
  }

  void await_part() {
    if (sending_.valid())
      parts_ += sending_.get();
  }

  s3_client& client_;
  const std::string key_;
  const header_map headers_;
  std::string upload_; // its id, while it is open
  std::string filling_;
  std::string sent_;
  std::future<std::string> sending_;
  std::string parts_;
  int part_count_ = 0;
};

class s3_store final : public backup_store {
public:
  s3_store(const std::string& url, std::string bucket, std::string prefix,
           const store_options& options)
      : backup_store(url),
        client_(std::move(bucket), options.patience),
        prefix_(std::move(prefix)) {
    if (!options.encryption.empty())
      headers_["x-amz-server-side-encryption"] = options.encryption;
    if (!options.kms_key.empty())
      headers_["x-amz-server-side-encryption-aws-kms-key-id"] = options.kms_key;
  }

  bool is_remote() const override { return true; }

  std::vector<stored_file> list_after(const std::string& name) override {
    return list_objects(client_, prefix_, name);
  }

  bool has(const std::string& name) override {
    return has_object(client_, prefix_ + name);
  }

  std::string read(const std::string& name, std::uint64_t offset,
                   std::uint64_t bytes) override {
    if (bytes == 0)
      return {};
    auto range = "bytes=" + std::to_string(offset) + '-'
                 + std::to_string(offset + bytes - 1);
    auto answer = client_.send(
        {"GET", prefix_ + name, {}, {{"range", range}}, {}, {"InvalidRange"}});
    if (answer.status == 200) // it has the whole file
      return answer.body.substr(
          std::min<std::uint64_t>(offset, answer.body.size()), bytes);
    return answer.error.empty() ? std::move(answer.body) : "";
  }

  std::unique_ptr<writer> create(const std::string& name) override {
    return std::make_unique<s3_writer>(client_, prefix_ + name, headers_);
  }

  bool remove(const std::string& name) override {
    return !client_.send({"DELETE", prefix_ + name, {}, {}, {}, {"NoSuchKey"}})
                .has_delete_marker;
  }

private:
  s3_client client_;
  const std::string prefix_; // empty, or it ends with a slash
  header_map headers_;       // of each new file
};

} // namespace

store_ptr open_s3_store(const std::string& url, const store_options& options) {
  auto path = url.substr(url.find("//") + 2);
  if (!path.ends_with('/'))
    path += '/';
  auto bucket = path.substr(0, path.find('/'));
  if (bucket.empty() || !std::ranges::all_of(bucket, [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
      }))
    throw failure{exit_code::usage, "the name of the bucket is not valid",
                  "write s3://BUCKET/PREFIX, and name another service in "
                  "AWS_ENDPOINT_URL"};
  if (std::ranges::any_of(options.kms_key, [](char c) { return c <= ' '; }))
    throw failure{exit_code::usage, "the KMS key has a space or a line end"};
  return std::make_shared<s3_store>(url, bucket, path.substr(bucket.size() + 1),
                                    options);
}

} // namespace troupe::ctl
