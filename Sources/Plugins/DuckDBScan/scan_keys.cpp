#include "scan_keys.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

#include <optional>

namespace lbx {

using namespace duckdb;

namespace {

// Nothing after an error.
std::optional<vector<Value>> EvaluateKey(ClientContext &context, const ScanKeys::Column &key) {
	vector<Value> values;
	for (auto &expression : key.values) {
		Value value;
		try {
			value = ExpressionExecutor::EvaluateScalar(context, *expression, true);
		} catch (const Exception &) {
			return {};
		}
		// An integer beyond the column's range equals no row.
		if (!value.IsNull() && (!key.type.IsIntegral() || value.DefaultTryCastAs(key.type))) {
			values.push_back(std::move(value));
		}
	}
	return values;
}

int64_t CPUNanosOfThread() {
	timespec time{};
	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
	return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

// The shortest list of possible values that is known for each column.
class KeyValues {
public:
	// A key that fails is left out: its condition reports that, if a row gets so far.
	void AddPlanned(ClientContext &context, const ScanKeys &keys) {
		for (auto &[column, key] : keys.columns) {
			if (auto values = EvaluateKey(context, key)) {
				Add(column, key.type, *values);
			}
		}
	}

	void AddSet(uint32_t column, const LogicalType &type, const JoinKeySet &keys) {
		if (keys.form != JoinKeySet::Form::HASH && IsShortest(column, keys.Keys().size())) {
			auto &chunk = NewChunk(column, type, keys.Keys().size());
			chunk.SetCardinality(keys.CopyTo(chunk.data[0]));
		}
	}

	void AddPushed(uint32_t column, const LogicalType &type, const TableFilter &filter) {
		Bounds bounds;
		Visit(column, type, filter, bounds);
		// DuckDB turns consecutive integers into a range.
		if (bounds.low && bounds.high && *bounds.high - *bounds.low < LBX_INDEX_ROWS_MAX) {
			vector<Value> values;
			for (auto number = *bounds.low; number <= *bounds.high; number += 1) {
				values.push_back(Value::HUGEINT(number).DefaultCastAs(type));
			}
			Add(column, type, values);
		}
	}

	// Valid for as long as this object is.
	vector<lbx_key_values> View() const {
		vector<lbx_key_values> keys;
		for (auto &[column, chunk] : chunks) {
			keys.push_back({column, reinterpret_cast<duckdb_data_chunk>(chunk.get())});
		}
		return keys;
	}

private:
	struct Bounds {
		std::optional<hugeint_t> low, high;
	};

	void Visit(uint32_t column, const LogicalType &type, const TableFilter &filter, Bounds &bounds) {
		switch (filter.filter_type) {
		case TableFilterType::CONJUNCTION_AND:
			for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
				Visit(column, type, *child, bounds);
			}
			return;
		case TableFilterType::OPTIONAL_FILTER:
			if (auto &child = filter.Cast<OptionalFilter>().child_filter) {
				Visit(column, type, *child, bounds);
			}
			return;
		case TableFilterType::CONSTANT_COMPARISON:
			return Compare(column, type, filter.Cast<ConstantFilter>(), bounds);
		default:
			return;
		}
	}

	void Compare(uint32_t column, const LogicalType &type, const ConstantFilter &filter, Bounds &bounds) {
		auto kind = filter.comparison_type;
		if (kind == ExpressionType::COMPARE_EQUAL) {
			return Add(column, type, {filter.constant});
		}
		if (!type.IsIntegral() || GetTypeIdSize(type.InternalType()) > sizeof(int64_t) ||
		    filter.constant.type() != type) {
			return;
		}
		auto number = filter.constant.GetValue<hugeint_t>();
		if (kind == ExpressionType::COMPARE_GREATERTHAN || kind == ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
			bounds.low = MaxValue(number, bounds.low.value_or(number));
		} else if (kind == ExpressionType::COMPARE_LESSTHAN || kind == ExpressionType::COMPARE_LESSTHANOREQUALTO) {
			bounds.high = MinValue(number, bounds.high.value_or(number));
		}
	}

	void Add(uint32_t column, const LogicalType &type, const vector<Value> &values) {
		auto fits = [&](const Value &value) { return !value.IsNull() && value.type() == type; };
		if (type.IsNested() || !IsShortest(column, values.size()) || !std::all_of(values.begin(), values.end(), fits)) {
			return;
		}
		auto &chunk = NewChunk(column, type, values.size());
		for (idx_t row = 0; row < values.size(); row++) {
			chunk.SetValue(0, row, values[row]);
		}
		chunk.SetCardinality(values.size());
	}

	bool IsShortest(uint32_t column, idx_t count) const {
		auto known = chunks.find(column);
		return count <= LBX_INDEX_ROWS_MAX && (known == chunks.end() || count < known->second->size());
	}

	DataChunk &NewChunk(uint32_t column, const LogicalType &type, idx_t capacity) {
		auto &chunk = *(chunks[column] = make_uniq<DataChunk>());
		chunk.Initialize(Allocator::DefaultAllocator(), {type}, MaxValue<idx_t>(capacity, 1));
		return chunk;
	}

	std::map<uint32_t, unique_ptr<DataChunk>> chunks;
};

} // namespace

shared_ptr<Snapshot> FindByKeys(ClientContext &context, const ScanBindData &scan, const vector<column_t> &columns,
                                const ScanConditions &conditions) {
	auto table = scan.keys ? scan.live.lock() : nullptr;
	if (!table || !table->find || ScanContext::Of(context)->IsPinned()) {
		return nullptr;
	}
	KeyValues values;
	values.AddPlanned(context, *scan.keys);
	for (auto &membership : conditions.memberships) {
		auto &[column, keys, keeps_nulls] = membership.any[0];
		if (membership.any.size() == 1 && !keeps_nulls && column < scan.facts->ShownCount()) {
			values.AddSet(uint32_t(column), scan.facts->types[column], *keys);
		}
	}
	if (auto filters = conditions.Filters()) {
		for (auto &[slot, filter] : filters->filters) {
			if (auto column = columns[slot]; column < scan.facts->ColumnCount()) {
				values.AddPushed(uint32_t(column), scan.facts->types[column], *filter);
			}
		}
	}
	auto keys = values.View();
	if (keys.empty()) {
		return nullptr;
	}
	std::unique_ptr<lbx_snapshot> found(
		table->find(table->Context(), ScanContext::Of(context)->token, keys.data(), keys.size()));
	// The ordinary scan reports that the table has outgrown the plan's facts.
	if (!found || found->snapshot->statistics_version > scan.facts_version) {
		return nullptr;
	}
	found->snapshot->is_sparse = true;
	return found->snapshot;
}

shared_ptr<RowAllowance> RowAllowance::Of(ClientContext &context) {
	return context.registered_state->GetOrCreate<RowAllowance>("lbx_row_allowance");
}

void RowAllowance::Renew(idx_t extra_rows) {
	// About a millisecond. It covers a few scans of a row group each.
	left = 750'000 + int64_t(extra_rows);
	constexpr std::chrono::nanoseconds CPU_TIME_MAX = std::chrono::milliseconds(50);
	earliest_deadline = std::chrono::steady_clock::now() + CPU_TIME_MAX;
	deadline_nanos = CPUNanosOfThread() + CPU_TIME_MAX.count();
	thread = std::this_thread::get_id();
}

bool RowAllowance::Lift() {
	left = INT64_MAX;
	thread = std::thread::id();
	return has_interrupted.exchange(false);
}

void RowAllowance::OnTaskStart(ClientContext &context) {
	// Reading a thread's CPU time takes a system call.
	if (thread.load() == std::this_thread::get_id() && std::chrono::steady_clock::now() > earliest_deadline &&
	    CPUNanosOfThread() > deadline_nanos) {
		has_interrupted = true;
		context.Interrupt();
	}
}

void RowAllowance::Spend(idx_t filtered_rows) {
	if ((left -= int64_t(filtered_rows)) < 0) {
		throw InvalidInputException("the statement reads too many rows for its generic plan");
	}
}

idx_t EstimateKeyedRows(const ScanBindData &scan) {
	auto known = scan.Known();
	auto rows = known->RowCount();
	if (!IsGeneric(scan)) {
		return rows;
	}
	for (auto &[column, key] : scan.keys->columns) {
		auto statistics = column < known->ShownCount() ? known->ColumnStatistics(column) : nullptr;
		// A column may have no count of its values. The allowance ends a run for which the guess is wrong.
		constexpr idx_t GUESSED_VALUES = 500;
		auto distinct = statistics && statistics->GetDistinctCount() ? statistics->GetDistinctCount() : GUESSED_VALUES;
		rows = MinValue(rows, (known->RowCount() / distinct + 1) * key.values.size());
	}
	return rows;
}

} // namespace lbx
