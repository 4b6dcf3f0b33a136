// DuckDB opens every file of a list to read its footer, which at an object store is a request for each. The loader has
// those footers already. Each scan is pruned by its own filters, so a query may name a dataset with several ranges.
#include "../scans/gate.hpp"
#include "Plugins/AccelerationBasics/plan/expressions.hpp"
#include "live_secrets.hpp"
#include "manifest_errors.hpp"
#include "missing_fields.hpp"
#include "moved_tables.hpp"

#include "lbx_lakes.h"

#include "duckdb/common/multi_file/multi_file_function.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/operator/logical_get.hpp"

namespace lbx::lakes {
using namespace duckdb;

struct FileTimes final : ClientContextState {
	static constexpr const char *KEY = "lbx_file_times";
	// By column, then by path.
	unordered_map<string, unordered_map<string, std::pair<int64_t, int64_t>>> ranges;
};

static bool Excludes(const TableFilter &filter, const LogicalType &type, std::pair<int64_t, int64_t> micros) {
	auto tick = type.id() == LogicalTypeId::DATE ? Interval::MICROS_PER_DAY : 1;
	auto statistics = NumericStats::CreateUnknown(type);
	statistics.Set(StatsInfo::CAN_HAVE_VALID_VALUES);
	statistics.Set(StatsInfo::CANNOT_HAVE_NULL_VALUES);
	NumericStats::SetMin(statistics, Value::Numeric(type, micros.first / tick));
	NumericStats::SetMax(statistics, Value::Numeric(type, micros.second / tick));
	return filter.CheckStatistics(statistics) == FilterPropagateResult::FILTER_ALWAYS_FALSE;
}

static void PruneFiles(LogicalGet &get, const FileTimes &times) {
	auto &data = get.bind_data->Cast<MultiFileBindData>();
	for (auto &[column, filter] : get.table_filters.filters) {
		auto ranges = column < data.names.size() ? times.ranges.find(data.names[column]) : times.ranges.end();
		if (ranges == times.ranges.end()) {
			continue;
		}
		auto &type = data.types[column];
		if (type != LogicalType::DATE && type != LogicalType::TIMESTAMP && type != LogicalType::TIMESTAMP_TZ) {
			continue;
		}
		vector<OpenFileInfo> kept;
		for (auto &file : data.file_list->GetAllFiles()) {
			auto range = ranges->second.find(file.path);
			if (range == ranges->second.end() || !Excludes(*filter, type, range->second)) {
				kept.push_back(file);
			}
		}
		data.file_list = make_shared_ptr<SimpleMultiFileList>(std::move(kept));
		MultiFileReader::PruneReaders(data, *data.file_list);
	}
}

static void PruneScans(LogicalOperator &op, const FileTimes &times) {
	for (auto &child : op.children) {
		PruneScans(*child, times);
	}
	if (op.type != LogicalOperatorType::LOGICAL_GET || op.Cast<LogicalGet>().function.name != "read_parquet") {
		return;
	}
	// Late materialization joins two scans by the positions of their files.
	auto &columns = op.Cast<LogicalGet>().GetColumnIds();
	if (std::none_of(columns.begin(), columns.end(), [](auto &column) {
			return column.GetPrimaryIndex() == MultiFileReader::COLUMN_IDENTIFIER_FILE_INDEX;
		})) {
		PruneFiles(op.Cast<LogicalGet>(), times);
	}
}

} // namespace lbx::lakes

void lbx_file_pruning_install(duckdb_connection connection) {
	using namespace lbx::lakes;
	OptimizerExtension extension;
	extension.optimize_function = [](OptimizerExtensionInput &input, duckdb::unique_ptr<LogicalOperator> &plan) {
		if (auto times = input.context.registered_state->Get<FileTimes>(FileTimes::KEY)) {
			PruneScans(*plan, *times);
		}
	};
	OptimizerExtension::Register(DBConfig::GetConfig(lbx::ContextOf(connection)), std::move(extension));
	// Every instance that reads a source comes through here once.
	lbx::scans::InstallGate(lbx::ContextOf(connection));
	InstallFlatLists(lbx::ContextOf(connection));
	ExtensionCallback::Register(DBConfig::GetConfig(lbx::ContextOf(connection)), make_shared_ptr<ManifestErrorGuard>());
	SecretManager::Get(lbx::ContextOf(connection)).LoadSecretStorage(duckdb::make_uniq<LiveSecrets>());
	auto &files = *DBConfig::GetConfig(lbx::ContextOf(connection)).file_system;
	files.RegisterSubSystem(duckdb::make_uniq<BlobScheme>(files));
	files.RegisterSubSystem(duckdb::make_uniq<MovedTables>(DBConfig::GetConfig(lbx::ContextOf(connection))));
}

void lbx_file_pruning_add(duckdb_connection connection, const char *path, const char *column, int64_t low,
                          int64_t high) {
	using lbx::lakes::FileTimes;
	auto times = lbx::ContextOf(connection).registered_state->GetOrCreate<FileTimes>(FileTimes::KEY);
	times->ranges[column][path] = {low, high};
}
