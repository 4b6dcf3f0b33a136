#include "scan_keys.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"
#include "duckdb/planner/filter/in_filter.hpp"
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

// A key may also be compared by a collation, which a filter does not apply.
bool SuitsFilter(const LogicalType &type) {
	bool is_plain_text = type.id() == LogicalTypeId::VARCHAR && StringType::GetCollation(type).empty();
	return !type.HasAlias() &&
	       (type.IsIntegral() || is_plain_text || type.id() == LogicalTypeId::UUID || type.id() == LogicalTypeId::DATE);
}

// The shortest list of possible values that is known for each column.
class KeyValues {
public:
	KeyValues(const ScanKeys &keys, const EvaluatedKeys &planned) {
		for (auto &[column, values] : planned) {
			Add(column, keys.columns.at(column).type, values);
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
		case TableFilterType::IN_FILTER:
			return Add(column, type, filter.Cast<InFilter>().values);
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
		auto known = chunks.find(column);
		if (type.IsNested() || values.size() > LBX_INDEX_ROWS_MAX || !std::all_of(values.begin(), values.end(), fits) ||
		    (known != chunks.end() && known->second->size() <= values.size())) {
			return;
		}
		auto chunk = make_uniq<DataChunk>();
		chunk->Initialize(Allocator::DefaultAllocator(), {type}, MaxValue<idx_t>(values.size(), 1));
		for (idx_t row = 0; row < values.size(); row++) {
			chunk->SetValue(0, row, values[row]);
		}
		chunk->SetCardinality(values.size());
		chunks[column] = std::move(chunk);
	}

	std::map<uint32_t, unique_ptr<DataChunk>> chunks;
};

} // namespace

EvaluatedKeys EvaluateKeys(ClientContext &context, const ScanBindData &scan) {
	EvaluatedKeys keys;
	if (scan.keys) {
		for (auto &[column, key] : scan.keys->columns) {
			if (auto values = EvaluateKey(context, key)) {
				keys[column] = std::move(*values);
			}
		}
	}
	return keys;
}

shared_ptr<Snapshot> FindByKeys(ClientContext &context, const ScanBindData &scan, const EvaluatedKeys &planned,
                                const vector<column_t> &columns, optional_ptr<TableFilterSet> filters) {
	auto table = scan.keys ? scan.live.lock() : nullptr;
	if (!table || !table->find || ScanContext::Of(context)->IsPinned()) {
		return nullptr;
	}
	KeyValues values(*scan.keys, planned);
	if (filters) {
		for (auto &[slot, filter] : filters->filters) {
			if (auto column = columns[slot]; column < scan.facts->ColumnCount()) {
				values.AddPushed(uint32_t(column), scan.facts->types[column], *filter);
			}
		}
	}
	auto keys = values.View();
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

void RowAllowance::Renew() {
	// About a millisecond. It covers the open row groups of a few tables, which have no automatic index.
	left = 750'000;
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
		// A table counts its values only in full row groups. The allowance ends a run for which the guess is wrong.
		constexpr idx_t GUESSED_VALUES = 500;
		auto distinct = statistics && statistics->GetDistinctCount() ? statistics->GetDistinctCount() : GUESSED_VALUES;
		rows = MinValue(rows, (known->RowCount() / distinct + 1) * key.values.size());
	}
	return rows;
}

unique_ptr<TableFilterSet> FiltersWithKeys(const ScanBindData &scan, EvaluatedKeys keys,
                                           const vector<column_t> &columns, optional_ptr<TableFilterSet> filters) {
	auto result = filters ? filters->Copy() : make_uniq<TableFilterSet>();
	auto known = scan.Known();
	for (auto &[column, values] : keys) {
		auto &key = scan.keys->columns.at(column);
		idx_t slot = std::find(columns.begin(), columns.end(), column) - columns.begin();
		bool suits = slot < columns.size() && column < known->ShownCount() && key.type == known->types[column];
		auto has_type = [&](const Value &value) { return value.type() == key.type; };
		if (!suits || !SuitsFilter(key.type) || !std::all_of(values.begin(), values.end(), has_type)) {
			continue;
		} else if (values.empty()) {
			return nullptr;
		} else if (values.size() == 1) {
			result->PushFilter(ColumnIndex(slot),
			                   make_uniq<ConstantFilter>(ExpressionType::COMPARE_EQUAL, values.front()));
		} else {
			result->PushFilter(ColumnIndex(slot), make_uniq<OptionalFilter>(make_uniq<InFilter>(std::move(values))));
		}
	}
	return result;
}

} // namespace lbx
