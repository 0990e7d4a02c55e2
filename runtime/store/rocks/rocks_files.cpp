#include <troupe/runtime/store/rocks/rocks_files.hpp>

#include <algorithm>
#include <set>
#include <utility>

#include <rocksdb/sst_file_reader.h>
#include <rocksdb/version.h>

#include <troupe/runtime/store/rocks/rocks_options.hpp>

namespace troupe::storage {

using rocksdb::Status;

Status open_files(const rocksdb::Options& options, const std::string& path,
                  rocks_access mode, std::unique_ptr<rocksdb::DB>& to) {
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rocksdb::DB> opened;
#else
  rocksdb::DB* opened = nullptr;
#endif
  auto status =
      mode == rocks_access::read
          ? rocksdb::DB::OpenForReadOnly(for_reading(options), path, &opened)
          : rocksdb::DB::Open(options, path, &opened);
  to = std::unique_ptr<rocksdb::DB>{std::exchange(opened, nullptr)};
  return status;
}

std::vector<rocksdb::LiveFileMetaData> tables_of(rocksdb::DB& db) {
  std::vector<rocksdb::LiveFileMetaData> all;
  db.GetLiveFilesMetaData(&all);
  std::ranges::sort(all, std::greater{},
                    &rocksdb::LiveFileMetaData::file_number);
  return all;
}

static Status read_checksum(const std::string& path, std::string& checksum) {
  std::unique_ptr<rocksdb::RandomAccessFile> file;
  auto status = rocksdb::Env::Default()->NewRandomAccessFile(path, &file, {});
  if (!status.ok())
    return status.IsPathNotFound() ? status
                                   : Status::TryAgain(status.ToString());
  std::ignore = file->InvalidateCache(0, 0);
  auto sum =
      rocksdb::GetFileChecksumGenCrc32cFactory()->CreateFileChecksumGenerator(
          {});
  std::string buffer(256u << 10, '\0');
  rocksdb::Slice piece;
  std::uint64_t offset = 0;
  do {
    status = file->Read(offset, buffer.size(), &piece, buffer.data());
    sum->Update(piece.data(), piece.size());
    offset += piece.size();
  } while (status.ok() && !piece.empty());
  sum->Finalize();
  checksum = sum->GetChecksum();
  return status;
}

// Tables of earlier releases have only the checksums of their blocks.
static Status check_blocks(const std::string& path) {
  rocksdb::SstFileReader reader{rocks_options(0)};
  auto status = reader.Open(path);
  if (status.ok())
    status = reader.VerifyChecksum();
  if (status.IsCorruption()) // not an unknown format: the database has read it
    return Status::Corruption("a block or the footer of " + path + " is bad");
  return status.IsIOError() ? Status::TryAgain(status.ToString()) : status;
}

Status check_table(rocksdb::DB& db, const rocksdb::LiveFileMetaData& table) {
  auto path = table.directory + '/' + table.relative_filename;
  std::string checksum;
  auto status = read_checksum(path, checksum);
  if (status.ok() && table.file_checksum.empty())
    status = check_blocks(path);
  else if (status.ok() && checksum != table.file_checksum)
    status = Status::Corruption("file checksum mismatch in " + path);
  auto is_live = [&] { // a compaction may have deleted it meanwhile
    return std::ranges::count(tables_of(db), table.file_number,
                              &rocksdb::LiveFileMetaData::file_number)
           > 0;
  };
  return status.ok() || is_live() ? status : Status::OK();
}

// Of the tables, the manifest and CURRENT.
static std::set<std::string> live_names(rocksdb::DB& db) {
  std::vector<std::string> names;
  std::uint64_t manifest_bytes = 0;
  std::ignore = db.GetLiveFiles(names, &manifest_bytes, false);
  return {names.begin(), names.end()};
}

// Each edit writes a new manifest, so a check that overlaps one proves nothing.
// RocksDB takes some damage for the torn end of a write, and ignores the rest.
Status check_manifest(rocksdb::DB& db) {
  auto names = live_names(db);
  std::unique_ptr<rocksdb::DB> copy;
  auto status =
      open_files(rocks_options(0), db.GetName(), rocks_access::read, copy);
  std::string manifest;
  std::ignore =
      ReadFileToString(db.GetEnv(), db.GetName() + "/CURRENT", &manifest);
  manifest = '/' + manifest.substr(0, manifest.find('\n'));
  auto number = &rocksdb::LiveFileMetaData::file_number;
  if (status.ok() && names.contains(manifest)
      && !std::ranges::equal(tables_of(db), tables_of(*copy), {}, number,
                             number))
    status = Status::Corruption(db.GetName() + manifest + " is incomplete");
  return live_names(db) == names ? status : Status::OK();
}

} // namespace troupe::storage
