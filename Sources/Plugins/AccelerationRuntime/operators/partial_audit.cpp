// In tests, cached partials are computed again with the terms and dimensions of the statement that reuses them. That
// finds whatever the key of the cache leaves out, and what the kernels have computed wrongly. Steps that read a rollup
// or a union of bitmaps name no rows of the dataset, so the sum of all steps is compared with one scan.
#include "Plugins/AccelerationBasics/changes/checksum.hpp"
#include "Plugins/AccelerationBasics/terms/bitmaps.hpp"
#include "Plugins/DuckDBScan/audit.hpp"
#include "step_runner.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Of its members, since equal sets may be serialized differently.
uint64_t ChecksumOfBitmap(const string &bytes) {
	std::unique_ptr<roaring_bitmap_t, decltype(&roaring_bitmap_free)> bitmap(
		roaring_bitmap_portable_deserialize_safe(bytes.data(), bytes.size()), roaring_bitmap_free);
	if (!bitmap) {
		throw InvalidInputException("the members of a set are not known");
	}
	uint64_t sum = 0;
	auto add = [](uint32_t member, void *total) {
		*static_cast<uint64_t *>(total) += MurmurHash64(uint64_t(member) + 1);
		return true;
	};
	roaring_iterate(bitmap.get(), add, &sum);
	return sum;
}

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
				sum += place * ChecksumOfBitmap(StringValue::Get(value));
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

// Nothing if there are more groups than one vector holds.
std::optional<uint64_t> ChecksumOfSteps(ClientContext &context, const EpochAggregate &aggregate,
                                        const vector<Step> &steps) {
	Totals totals(aggregate, true);
	unique_ptr<StepRunner> runner;
	for (auto &step : steps) {
		if (!step.cached && (!runner || (step.rollup ? runner->source != step.rollup : runner->merges))) {
			runner = make_uniq<StepRunner>(context, aggregate, step.rollup);
			runner->ReadWithoutBudget();
		}
		if (!totals.Merge(*(step.cached ? step.cached : runner->Run(step)))) {
			return {};
		}
	}
	return ChecksumOfPartial(aggregate, totals.Finish()->rows);
}

bool EqualsScan(ClientContext &context, const EpochAggregate &aggregate, const vector<Step> &steps) {
	vector<Step> scans;
	for (auto &slice : aggregate.slices) {
		if (slice.rows > 0) {
			scans.push_back({nullptr, nullptr, slice.first_row, slice.rows, aggregate.range});
		}
	}
	auto found = ChecksumOfSteps(context, aggregate, steps);
	auto wanted = found ? ChecksumOfSteps(context, aggregate, scans) : std::nullopt;
	return !wanted || found == wanted;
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
	auto names_no_rows = [](const Step &step) { return step.rollup || (step.cached && step.rows == 0); };
	if (RunsCostlyChecks() && !dataset.is_partial && !dataset.IsSpread() && dataset.RowCount() <= AUDITED_ROWS_MAX &&
	    std::any_of(steps.begin(), steps.end(), names_no_rows)) {
		LBX_INVARIANT(PassesAudit([&] { return EqualsScan(context, aggregate, steps); }),
		              "steps with a rollup or a union of bitmaps add up to a scan");
	}
}

} // namespace lbx
