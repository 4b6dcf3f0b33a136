// Shard pruning. `WHERE key = 77` or `WHERE key IN (1, 5)` leaves no row at the other shards, and a shard without rows
// adds nothing to a stage, so it need not be asked.
#include "stages.hpp"

#include "duckdb/common/crypto/md5.hpp"
#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"
#include "duckdb/planner/filter/in_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// Empty if the filter is not a list of values.
vector<Value> ListedKeys(const TableFilter &filter) {
	switch (filter.filter_type) {
	case TableFilterType::CONSTANT_COMPARISON: {
		auto &comparison = filter.Cast<ConstantFilter>();
		if (comparison.comparison_type != ExpressionType::COMPARE_EQUAL) {
			return {};
		}
		return {comparison.constant};
	}
	case TableFilterType::IN_FILTER:
		return filter.Cast<InFilter>().values;
	case TableFilterType::OPTIONAL_FILTER: {
		auto &child = filter.Cast<OptionalFilter>().child_filter;
		return child ? ListedKeys(*child) : vector<Value>();
	}
	case TableFilterType::CONJUNCTION_AND:
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			if (auto values = ListedKeys(*child); !values.empty()) {
				return values;
			}
		}
		return {};
	default:
		return {};
	}
}

// False if a scan may read any key. Every scan of a stage is of a sharded relation.
bool CollectShardKeys(LogicalOperator &op, vector<uint64_t> &keys) {
	if (op.type != LogicalOperatorType::LOGICAL_GET) {
		auto collect = [&](Plan &child) { return CollectShardKeys(*child, keys); };
		return std::all_of(op.children.begin(), op.children.end(), collect);
	}
	auto &get = op.Cast<LogicalGet>();
	auto sharding = get.bind_data->Cast<ScanBindData>().entry->Shards();
	if (sharding->is_spread) {
		return false;
	}
	auto filter = get.table_filters.filters.find(sharding->key);
	auto values = filter == get.table_filters.filters.end() ? vector<Value>() : ListedKeys(*filter->second);
	for (auto &value : values) {
		keys.push_back(ShardKeyNumber(value));
	}
	return !values.empty();
}

} // namespace

// Must agree with ShardKey.swift, by which the rows were placed.
uint64_t ShardKeyNumber(const Value &key) {
	if (key.type().IsIntegral()) {
		auto number = key.GetValue<int64_t>();
		return number < 0 ? 0 - uint64_t(number) : uint64_t(number);
	}
	MD5Context md5;
	md5.Add(key.type().id() == LogicalTypeId::VARCHAR ? StringValue::Get(key) : key.ToString());
	data_t digest[MD5Context::MD5_HASH_LENGTH_BINARY];
	md5.Finish(digest);
	return duckdb::Load<uint64_t>(digest + 8);
}

vector<uint64_t> ShardKeys(LogicalOperator &fragment) {
	vector<uint64_t> keys;
	return CollectShardKeys(fragment, keys) ? keys : vector<uint64_t>();
}

} // namespace lbx
