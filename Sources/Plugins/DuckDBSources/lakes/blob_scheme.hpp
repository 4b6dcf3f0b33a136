// Hadoop and Snowflake write an Azure blob as wasbs://CONTAINER@HOST/KEY. DuckDB's readers take such paths from a
// table's manifests, and its Azure extension knows the same blob only as az://HOST/CONTAINER/KEY.
#pragma once
#include "duckdb/common/file_system.hpp"
#include "duckdb/common/string_util.hpp"

namespace lbx::lakes {
using namespace duckdb;

// The handles that this returns belong to the Azure extension. A tenant's buckets are checked before it is asked.
class BlobScheme final : public FileSystem {
public:
	explicit BlobScheme(FileSystem &files) : files(files) {}

	string GetName() const override { return "BlobScheme"; }

	bool CanHandleFile(const string &path) override {
		return StringUtil::StartsWith(path, "wasbs://") || StringUtil::StartsWith(path, "wasb://");
	}

	unique_ptr<FileHandle> OpenFile(const string &path, FileOpenFlags flags, optional_ptr<FileOpener> opener) override {
		flags.SetCachingMode(CachingMode::NO_CACHING);
		return files.OpenFile(Respelled(path), flags, opener);
	}

	bool FileExists(const string &path, optional_ptr<FileOpener> opener) override {
		return files.FileExists(Respelled(path), opener);
	}

	vector<OpenFileInfo> Glob(const string &path, FileOpener *) override { return {OpenFileInfo(path)}; }

	// DuckDB's cache asks the file system that it has opened a file with, and not the handle's own.
	int64_t GetFileSize(FileHandle &handle) override { return files.GetFileSize(handle); }
	timestamp_t GetLastModifiedTime(FileHandle &handle) override { return files.GetLastModifiedTime(handle); }
	string GetVersionTag(FileHandle &handle) override { return files.GetVersionTag(handle); }
	bool CanSeek() override { return true; }
	bool OnDiskFile(FileHandle &) override { return false; }

private:
	static string Respelled(const string &path) {
		const idx_t start = path.find("://") + 3, at = path.find('@', start), slash = path.find('/', start);
		if (slash == string::npos || at > slash) {
			throw IOException("%s is not of the form wasbs://container@account.blob.core.windows.net/path", path);
		}
		return "az://" + path.substr(at + 1, slash - at) + path.substr(start, at - start) + path.substr(slash);
	}

	FileSystem &files;
};

} // namespace lbx::lakes
