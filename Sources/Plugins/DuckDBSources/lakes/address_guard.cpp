// A table's metadata may name a file as s3://bucket/key?s3_endpoint=host, which passes the check of a tenant's buckets
// and sends a signed request to that host. DuckDB's own switch against this also turns listing off.
#include "Plugins/AccelerationBasics/plan/expressions.hpp"

#include "lbx_lakes.h"

#include "duckdb/common/file_system.hpp"
#include "duckdb/main/database.hpp"

namespace lbx::lakes {
using namespace duckdb;

// Is asked about every path, and handles none.
class AddressGuard final : public FileSystem {
public:
	string GetName() const override { return "AddressGuard"; }

	bool CanHandleFile(const string &path) override {
		auto query = path.find('?');
		if (query != string::npos && path.find("://") < query && path.find("s3_", query) != string::npos) {
			throw PermissionException("the address of %s has S3 options", path.substr(0, query));
		}
		return false;
	}
};

} // namespace lbx::lakes

void lbx_refuse_address_options(duckdb_connection connection) {
	lbx::ContextOf(connection).db->GetFileSystem().RegisterSubSystem(duckdb::make_uniq<lbx::lakes::AddressGuard>());
}
