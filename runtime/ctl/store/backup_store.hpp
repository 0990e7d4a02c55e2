#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::ctl {

struct stored_file {
  std::string name;
  std::uint64_t bytes = 0;
  /// The storage class, if the service must first restore the file.
  std::string archive{};
};

/// A folder of immutable files, on this machine or in object storage.
///
/// Errors:  throws `failure`, naming the file.
/// Threads: any.
class backup_store {
public:
  /// The file appears whole with `commit`. Without it, nothing remains.
  class writer {
  public:
    virtual ~writer() = default;
    virtual void append(std::string_view bytes) = 0;
    virtual void commit() = 0;
  };

  explicit backup_store(std::string location)
      : location_(std::move(location)) {}
  virtual ~backup_store() = default;

  const std::string& location() const { return location_; }
  std::string path_of(const std::string& name) const {
    return location_ + (location_.ends_with('/') ? "" : "/") + name;
  }
  /// Each read is then a request, which takes milliseconds and may cost money.
  virtual bool is_remote() const = 0;

  /// Sorted by name.
  std::vector<stored_file> list() { return list_after({}); }
  /// The same, but it may leave out the names up to this one.
  virtual std::vector<stored_file> list_after(const std::string& name) = 0;
  virtual bool has(const std::string& name) = 0;
  /// Returns fewer bytes at the end of the file.
  virtual std::string read(const std::string& name, std::uint64_t offset,
                           std::uint64_t bytes) = 0;

  /// Creates the folder, if there is such a thing.
  virtual void prepare() {}
  /// Keeps other followers out while this object lives, if that is possible.
  virtual void lock() {}
  virtual std::unique_ptr<writer> create(const std::string& name) = 0;
  /// All committed files survive a power cut from now on.
  virtual void sync() {}
  /// A missing file is no error. False: the store keeps it as an old version.
  virtual bool remove(const std::string& name) = 0;

private:
  const std::string location_;
};

using store_ptr = std::shared_ptr<backup_store>;

/// These apply only to object storage.
struct store_options {
  std::string encryption; // the value of x-amz-server-side-encryption
  std::string kms_key;
  std::chrono::milliseconds patience{}; // for the retries of one request
};

store_ptr open_local_store(std::string directory);
/// Takes s3://BUCKET or s3://BUCKET/PREFIX.
store_ptr open_s3_store(const std::string& url, const store_options& options);

} // namespace troupe::ctl
