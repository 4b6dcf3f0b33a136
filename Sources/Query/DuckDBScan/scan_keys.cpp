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

// The shortest list of possible values that is known for each column.
class KeyValues {
public:
	void AddPlanned(ClientContext &context, uint32_t column, const ScanKeys::Column &key) {
		vector<Value> values;
		for (auto &expression : key.values) {
			Value value;
			try {
				value = ExpressionExecutor::EvaluateScalar(context, *expression, true);
			} catch (const Exception &) {
				// The condition itself reports this, if a row gets that far.
				return;
			}
			// An integer beyond the column's range equals no row.
			if (!value.IsNull() && (!key.type.IsIntegral() || value.DefaultTryCastAs(key.type))) {
				values.push_back(std::move(value));
			}
		}
		Add(column, key.type, values);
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

shared_ptr<Snapshot> FindByKeys(ClientContext &context, const ScanBindData &scan, const vector<column_t> &columns,
                                optional_ptr<TableFilterSet> filters) {
	auto table = scan.keys ? scan.live.lock() : nullptr;
	if (!table || ScanContext::Of(context)->IsPinned()) {
		return nullptr;
	}
	KeyValues values;
	for (auto &[column, key] : scan.keys->columns) {
		values.AddPlanned(context, column, key);
	}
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

} // namespace lbx
