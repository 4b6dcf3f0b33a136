// In tests, cached partials are computed again with the terms and dimensions of the statement that reuses them. That
// finds whatever the key of the cache leaves out, and what the kernels have computed wrongly.
#include "Plugins/AccelerationBasics/changes/checksum.hpp"
#include "Plugins/DuckDBScan/audit.hpp"
#include "step_runner.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// It is the same however the rows are ordered, and however a group is divided among them. Sums of floats are left out,
// since they depend on the order of their additions.
uint64_t ChecksumOfPartial(const EpochAggregate &aggregate, DataChunk &rows) {
	vector<column_t> key_columns(aggregate.key_count);
	std::iota(key_columns.begin(), key_columns.end(), 0);
	auto keys = HashRows(rows, key_columns);
	// Without keys, no rows may be given as one empty group.
	std::set<uint64_t> groups(keys.begin(), aggregate.key_count ? keys.end() : keys.begin());
	auto sum = std::accumulate(groups.begin(), groups.end(), uint64_t(0));
	for (idx_t column = aggregate.key_count; column < aggregate.outputs.size(); column++) {
		auto role = aggregate.terms[aggregate.outputs[column]].role;
		std::map<uint64_t, Value> extremes;
		for (idx_t row = 0; row < rows.size(); row++) {
			auto value = rows.GetValue(column, row);
			auto place = MurmurHash64(keys[row] + column) | 1;
			if (value.IsNull()) {
				continue;
			} else if (role == LBX_MIN || role == LBX_MAX) {
				auto &best = extremes.try_emplace(place, value).first->second;
				best = (role == LBX_MIN ? value < best : value > best) ? value : best;
			} else if (role == LBX_BITMAP) {
				sum += place * value.Hash();
			} else if (!value.type().IsFloating()) {
				sum += place * value.GetValue<hugeint_t>().lower;
			}
		}
		for (auto &[place, best] : extremes) {
			sum += place * best.Hash();
		}
	}
	return sum;
}

bool AreReusedPartialsFresh(ClientContext &context, const EpochAggregate &aggregate, vector<const Step *> steps) {
	// Where not all can be checked, each run begins with another.
	static std::atomic<idx_t> turn{0};
	std::rotate(steps.begin(), steps.begin() + turn++ % steps.size(), steps.end());
	StepRunner runner(context, aggregate, nullptr);
	runner.ReadWithoutBudget();
	idx_t rows = 0;
	for (auto step : steps) {
		if ((rows += step->rows) > AUDITED_ROWS_MAX) {
			break;
		}
		auto fresh = runner.Run(*step);
		if (ChecksumOfPartial(aggregate, fresh->rows) != ChecksumOfPartial(aggregate, step->cached->rows)) {
			return false;
		}
	}
	return true;
}

} // namespace

void CheckSteps(ClientContext &context, const EpochAggregate &aggregate, const Snapshot &dataset,
                const vector<Step> &steps) {
	vector<const Step *> reused;
	for (auto &step : steps) {
		LBX_INVARIANT(step.first_row + step.rows <= (step.rollup ? *step.rollup : dataset).RowCount(),
		              "a step reads rows that its relation has");
		if (!step.cached) {
			continue;
		}
		LBX_INVARIANT(step.cached->rows.ColumnCount() == aggregate.outputs.size(),
		              "a cached partial has the columns of its aggregate");
		// The union of several slices names no rows.
		if (step.rows > 0 && RunsCostlyChecks()) {
			reused.push_back(&step);
		}
	}
	LBX_INVARIANT(reused.empty() || PassesAudit([&] { return AreReusedPartialsFresh(context, aggregate, reused); }),
	              "a cached partial equals one that is computed now");
}

} // namespace lbx
