#pragma once

#include <atomic>
#include <map>

#include <troupe/runtime/ctl/store/backup_store.hpp>

namespace troupe::test {

class memory_store final : public ctl::backup_store {
public:
  explicit memory_store(bool is_remote)
      : backup_store("folder"), is_remote_(is_remote) {}

  std::map<std::string, std::string> files;
  std::atomic<std::size_t> requests{0};

  bool is_remote() const override { return is_remote_; }

  std::vector<ctl::stored_file> list_after(const std::string&) override {
    ++requests;
    std::vector<ctl::stored_file> all;
    for (auto& [name, bytes] : files)
      all.push_back({name, bytes.size()});
    return all;
  }

  std::string read(const std::string& name, std::uint64_t offset,
                   std::uint64_t bytes) override {
    ++requests;
    auto& all = files.at(name);
    return all.substr(std::min<std::uint64_t>(offset, all.size()), bytes);
  }

  std::unique_ptr<writer> create(const std::string& name) override {
    return std::make_unique<memory_writer>(files[name]);
  }

  bool has(const std::string& name) override { return files.contains(name); }
  bool remove(const std::string& name) override {
    files.erase(name);
    return true;
  }

private:
  class memory_writer final : public writer {
  public:
    explicit memory_writer(std::string& file) : file_(file) {}
    void append(std::string_view bytes) override { written_ += bytes; }
    void commit() override { file_ = written_; }

  private:
    std::string& file_;
    std::string written_;
  };

  const bool is_remote_;
};

} // namespace troupe::test
