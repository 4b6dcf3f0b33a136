#include "engine.hpp"

#include "duckdb/common/adbc/adbc.h"
#include "duckdb/common/arrow/arrow_wrapper.hpp"
#include "duckdb/function/table/arrow.hpp"
#include "duckdb/main/connection.hpp"
#include "duckdb/main/relation.hpp"

#include "lbx_adbc.h"

#include <dlfcn.h>
#include <map>
#include <mutex>

namespace lbx {

// What a driver's call says when it fails.
class AdbcOutcome {
public:
	AdbcOutcome() = default;
	AdbcOutcome(const AdbcOutcome &) = delete;
	~AdbcOutcome() {
		if (error.release) {
			error.release(&error);
		}
	}
	void Check(AdbcStatusCode code) const {
		if (code != ADBC_STATUS_OK) {
			throw std::runtime_error(error.message ? error.message : "the driver gives no reason");
		}
	}

	AdbcError error = {};
};

// A library's driver, loaded once: it stays for the life of the process.
static AdbcDriver &DriverAt(const string &path) {
	static std::mutex lock;
	static std::map<string, AdbcDriver> drivers;
	std::lock_guard<std::mutex> guard(lock);
	auto known = drivers.find(path);
	if (known != drivers.end()) {
		return known->second;
	}
	auto library = dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
	auto init = library ? reinterpret_cast<AdbcDriverInitFunc>(dlsym(library, "AdbcDriverInit")) : nullptr;
	if (!init) {
		auto reason = dlerror();
		throw std::runtime_error(reason ? reason : path + " is no ADBC driver");
	}
	AdbcDriver made = {};
	AdbcOutcome outcome;
	outcome.Check(init(ADBC_VERSION_1_1_0, &made, &outcome.error));
	return drivers.emplace(path, made).first->second;
}

// One query's way to its server, closed with the object.
class AdbcQuery {
public:
	explicit AdbcQuery(AdbcDriver &driver) : driver(driver) {}
	AdbcQuery(const AdbcQuery &) = delete;
	~AdbcQuery() {
		AdbcOutcome outcome;
		if (stream.release) {
			stream.release(&stream);
		}
		if (statement.private_data) {
			driver.StatementRelease(&statement, &outcome.error);
		}
		if (connection.private_data) {
			driver.ConnectionRelease(&connection, &outcome.error);
		}
		if (database.private_data) {
			driver.DatabaseRelease(&database, &outcome.error);
		}
	}

	void Run(const char *const *options, size_t count, const char *query) {
		AdbcOutcome outcome;
		auto error = &outcome.error;
		outcome.Check(driver.DatabaseNew(&database, error));
		for (size_t i = 0; i < count; i++) {
			outcome.Check(driver.DatabaseSetOption(&database, options[2 * i], options[2 * i + 1], error));
		}
		outcome.Check(driver.DatabaseInit(&database, error));
		outcome.Check(driver.ConnectionNew(&connection, error));
		outcome.Check(driver.ConnectionInit(&connection, &database, error));
		outcome.Check(driver.StatementNew(&connection, &statement, error));
		outcome.Check(driver.StatementSetSqlQuery(&statement, query, error));
		int64_t rows = -1;
		outcome.Check(driver.StatementExecuteQuery(&statement, &stream, &rows, error));
	}

	ArrowArrayStream stream = {};

private:
	AdbcDriver &driver;
	AdbcDatabase database = {};
	AdbcConnection connection = {};
	AdbcStatement statement = {};
};

// What DuckDB's scan of Arrow streams asks for. It reads the stream once, and then it is the scan's to close.
static unique_ptr<duckdb::ArrowArrayStreamWrapper> TakeStream(uintptr_t place, duckdb::ArrowStreamParameters &) {
	auto stream = reinterpret_cast<ArrowArrayStream *>(place);
	if (!stream->release) {
		throw duckdb::InvalidInputException("a stream is read once");
	}
	auto wrapper = make_uniq<duckdb::ArrowArrayStreamWrapper>();
	wrapper->arrow_array_stream = *stream;
	stream->release = nullptr;
	return wrapper;
}

static void SchemaOf(ArrowArrayStream *stream, ArrowSchema &schema) {
	if (stream->get_schema(stream, &schema) != 0) {
		auto reason = stream->get_last_error(stream);
		throw duckdb::InvalidInputException("%s", reason ? reason : "the stream has no schema");
	}
}

} // namespace lbx

char *lbx_adbc_fetch(duckdb_connection connection, const char *driver, const char *const *options, size_t count, const char *query, const char *table) {
	try {
		lbx::AdbcQuery source(lbx::DriverAt(driver));
		source.Run(options, count, query);
		auto pointer = [](void *place) { return duckdb::Value::POINTER(reinterpret_cast<uintptr_t>(place)); };
		duckdb::vector<duckdb::Value> places{pointer(&source.stream), pointer(reinterpret_cast<void *>(lbx::TakeStream)),
		                                     pointer(reinterpret_cast<void *>(lbx::SchemaOf))};
		auto &reader = *reinterpret_cast<duckdb::Connection *>(connection);
		reader.TableFunction("arrow_scan_dumb", places)->Create(table, true);
		return nullptr;
	} catch (std::exception &failure) {
		return lbx::CopyMessage(duckdb::ErrorData(failure).RawMessage());
	} catch (...) {
		return lbx::CopyMessage("the query could not be read");
	}
}
