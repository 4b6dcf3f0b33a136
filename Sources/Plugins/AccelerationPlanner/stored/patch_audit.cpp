// In tests, patched rows are compared with those of the patch's plan over its whole inputs. That finds a change that
// was missed, a dirty key that was skipped, a path that leaves out rows, and a stored row that was lost or kept.
#include "Plugins/AccelerationBasics/changes/checksum.hpp"
#include "patch.hpp"

#include "duckdb/main/capi/capi_internal.hpp"

#include <thread>

namespace lbx {
using namespace duckdb;

// Those whose bytes are the same in any order of the inputs' rows. A LIMIT may choose among rows that tie.
static vector<column_t> ExactColumnsOf(const PatchPlan &patch) {
	auto &certainty = patch.certainty;
	vector<column_t> columns;
	for (column_t i = 0; i < certainty.columns.size() && certainty.limit == 0 && !certainty.has_offset; i++) {
		auto &type = patch.built.types.at(i);
		if (!certainty.columns[i].is_open && !certainty.columns[i].is_rounded &&
		    (EqualsByBytes(type) || type.IsFloating())) {
			columns.push_back(i);
		}
	}
	return columns;
}

bool GivesRows(const PatchPlan &patch, const Snapshot &rows) {
	if (patch.certainty.columns.empty()) {
		return true;
	}
	auto pause = [](int64_t) { std::this_thread::yield(); };
	duckdb_result result{};
	lbx_prepared_execute(patch.statement, false, pause, &result);
	std::unique_ptr<DuckDBResultData> data(static_cast<DuckDBResultData *>(result.internal_data));
	lbx_prepared_settle(patch.statement);
	if (!data || data->result->HasError()) {
		throw InvalidInputException("the subquery could not be computed whole");
	}
	auto columns = ExactColumnsOf(patch);
	uint64_t checksum = 0;
	while (auto chunk = data->result->Fetch()) {
		checksum += ChecksumOf(*chunk, columns);
	}
	return checksum == ChecksumOf(rows, columns);
}

} // namespace lbx
