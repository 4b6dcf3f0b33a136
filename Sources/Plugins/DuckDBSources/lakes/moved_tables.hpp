// The Iceberg extension finds a moved table's file by appending the end of its recorded path to the table's folder. A
// path that begins with "data" it appends whole, with the table's old location. So it is given a folder that also
// names that location, and this takes both out again:
//
//   FOLDER/__lbx_moved/data/shop/t/__lbx_moved/data/shop/t/data/1.parquet   is   FOLDER/data/1.parquet
//   FOLDER/__lbx_moved/data/shop/t/__lbx_moved/metadata/1.avro              is   FOLDER/metadata/1.avro
#pragma once
#include "duckdb/common/file_system.hpp"
#include "duckdb/common/string_util.hpp"
#include "duckdb/main/config.hpp"

namespace lbx::lakes {
using namespace duckdb;

class MovedTables final : public FileSystem {
public:
	explicit MovedTables(DBConfig &config) : config(config), files(*config.file_system) {}

	string GetName() const override { return "MovedTables"; }

	bool CanHandleFile(const string &path) override {
		const idx_t first = path.find(marker);
		return path[0] == '/' && first != string::npos && path.find(marker, first + marker.size()) != string::npos;
	}

	unique_ptr<FileHandle> OpenFile(const string &path, FileOpenFlags flags, optional_ptr<FileOpener> opener) override {
		flags.SetCachingMode(CachingMode::NO_CACHING);
		return files.OpenFile(Resolved(path), flags, opener);
	}

	bool FileExists(const string &path, optional_ptr<FileOpener> opener) override {
		return files.FileExists(Resolved(path), opener);
	}

	vector<OpenFileInfo> Glob(const string &path, FileOpener *) override { return {OpenFileInfo(path)}; }

	// DuckDB's cache asks the file system that it has opened a file with, and not the handle's own.
	int64_t GetFileSize(FileHandle &handle) override { return files.GetFileSize(handle); }
	timestamp_t GetLastModifiedTime(FileHandle &handle) override { return files.GetLastModifiedTime(handle); }
	string GetVersionTag(FileHandle &handle) override { return files.GetVersionTag(handle); }
	bool CanSeek() override { return true; }
	bool OnDiskFile(FileHandle &) override { return true; }

private:
	string Resolved(const string &path) const {
		const idx_t first = path.find(marker), start = first + marker.size(), second = path.find(marker, start);
		const string location = path.substr(start, second - start) + "/", rest = path.substr(second + marker.size());
		const string resolved =
			path.substr(0, first + 1) + rest.substr(StringUtil::StartsWith(rest, location) ? location.size() : 0);
		// A tenant's folders were checked for the longer path, in which ".." leads elsewhere.
		if (resolved.find(marker) != string::npos || !config.CanAccessFile(resolved, FileType::FILE_TYPE_REGULAR)) {
			throw PermissionException("Cannot access file \"%s\"", resolved);
		}
		return resolved;
	}

	const string marker = "/__lbx_moved/";
	DBConfig &config;
	FileSystem &files;
};

} // namespace lbx::lakes
