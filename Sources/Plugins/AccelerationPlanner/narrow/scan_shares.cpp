// The estimates only choose which side of a join runs first. How a set is used is decided by its real size.
#include "scan_shares.hpp"

#include "Plugins/DuckDBScan/scan_keys.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"
#include "duckdb/planner/filter/in_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

namespace lbx::narrow {
using namespace duckdb;

namespace {

// Of a condition about which statistics say nothing.
constexpr double UNKNOWN_SHARE = 0.5;

bool IsIntegerLike(const Value &value) {
	return !value.IsNull() && KindOf(value.type()) == LBX_VALUE_INTEGER;
}

} // namespace

ScanShares::ScanShares(ClientContext &context, LogicalGet &get)
	: known(ScanOf(get)->Known()), context(context), get(get) {
	if (!known || known->sharding) {
		known = nullptr;
		return;
	}
	for (auto &[column, filter] : get.table_filters.filters) {
		if (column < known->ColumnCount()) {
			AddPushed(column, *filter, pushed);
		}
	}
}

std::optional<KeyCondition> ScanShares::ConditionOf(const Restriction &restriction) const {
	using Form = JoinKeySet::Form;
	KeyCondition condition;
	auto &ids = get.GetColumnIds();
	for (auto &test : restriction) {
		auto [table, index] = test.column;
		if (!test.keys || test.is_packed || table != get.table_index || index >= ids.size() ||
		    ids[index].HasChildren() || ColumnOf(test) >= known->ColumnCount()) {
			return {};
		}
		const auto &type = known->types[ColumnOf(test)], &key_type = test.keys->source->type;
		auto form = JoinKeySet::FormOf(type);
		bool is_alike = form == Form::HASH ? type == key_type : form == JoinKeySet::FormOf(key_type);
		bool is_cast = test.is_cast && test.margin_days == 0;
		if ((is_cast ? form == Form::HASH : !is_alike) ||
		    (!test.IsEquality() && form != Form::INTEGER && form != Form::WIDE)) {
			return {};
		}
		condition.push_back({ColumnOf(test), test.comparison, test.margin_days, TicksPerDay(type),
		                     TicksPerDay(key_type), test.is_of_subquery, is_cast, test.keys->source});
	}
	return condition;
}

const ScanShares::Column &ScanShares::Statistics(column_t column) {
	auto [place, is_new] = columns.try_emplace(column);
	if (auto statistics = is_new ? known->ColumnStatistics(column) : nullptr;
	    statistics && statistics->GetStatsType() == StatisticsType::NUMERIC_STATS &&
	    NumericStats::HasMinMax(*statistics) && IsIntegerLike(NumericStats::Min(*statistics))) {
		place->second.bounds = {IntegerOf(NumericStats::Min(*statistics)), IntegerOf(NumericStats::Max(*statistics))};
	}
	if (is_new) {
		place->second.distinct = MaxValue<double>(ColumnOrigin{&get, column}.DistinctValues(), 1);
	}
	return place->second;
}

void ScanShares::AddBound(column_t column, ExpressionType comparison, const Value *bound, Product &product) {
	auto &bounds = Statistics(column).bounds;
	product.bounded.insert(column);
	if (!bound || !bounds || !IsIntegerLike(*bound) || bounds->second <= bounds->first) {
		product.others *= UNKNOWN_SHARE;
		return;
	}
	auto place = (IntegerOf(*bound) - bounds->first) / (bounds->second - bounds->first);
	auto &[low, high] = product.ranges.try_emplace(column, 0, 1).first->second;
	bool is_upper =
		comparison == ExpressionType::COMPARE_LESSTHAN || comparison == ExpressionType::COMPARE_LESSTHANOREQUALTO;
	is_upper ? high = MinValue(high, place) : low = MaxValue(low, place);
}

void ScanShares::AddPushed(column_t column, const TableFilter &filter, Product &product) {
	switch (filter.filter_type) {
	case TableFilterType::CONJUNCTION_AND:
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			AddPushed(column, *child, product);
		}
		return;
	case TableFilterType::CONSTANT_COMPARISON: {
		auto &own = filter.Cast<ConstantFilter>();
		if (own.comparison_type == ExpressionType::COMPARE_EQUAL) {
			product.equalities.push_back(1 / Statistics(column).distinct);
		} else if (own.comparison_type != ExpressionType::COMPARE_NOTEQUAL) {
			AddBound(column, own.comparison_type, &own.constant, product);
		}
		return;
	}
	// The filter above repeats an optional one.
	case TableFilterType::OPTIONAL_FILTER:
	case TableFilterType::IS_NOT_NULL:
	case TableFilterType::DYNAMIC_FILTER:
		return;
	default:
		product.others *= UNKNOWN_SHARE;
	}
}

// A series and a filter on the same times mostly repeat each other, so its periods are a share of what that leaves.
double ScanShares::ShareOfPeriods(const Test &test, const Product &product) {
	auto column = ColumnOf(test);
	auto &bounds = Statistics(column).bounds;
	if (!bounds) {
		return UNKNOWN_SHARE;
	}
	auto days = (bounds->second - bounds->first) / TicksPerDay(known->types[column]);
	if (auto range = product.ranges.find(column); range != product.ranges.end()) {
		days *= range->second.second - range->second.first;
	} else if (product.bounded.count(column)) {
		return 1;
	}
	return MinValue(test.keys->count * test.margin_days / MaxValue(days, 1.0), 1.0);
}

ScanShares::Shares ScanShares::Of(const vector<const Restriction *> &restrictions) {
	auto product = pushed;
	for (auto restriction : restrictions) {
		auto &first = restriction->front();
		if (first.margin_days > 0) {
			if (!first.IsEquality()) {
				AddBound(ColumnOf(first), first.comparison, nullptr, product);
			}
		} else if (!first.IsEquality()) {
			// Before the optimizer a literal is still a cast. The slots of a generic plan have its first run's values.
			Value bound;
			auto &values = first.keys->values;
			bool is_known = values.size() == 1 && (values[0]->IsFoldable() || IsGeneric(*ScanOf(get))) &&
			                values[0]->IsConsistent() &&
			                ExpressionExecutor::TryEvaluateScalar(context, *values[0], bound);
			AddBound(ColumnOf(first), first.comparison, is_known ? &bound : nullptr, product);
		} else {
			auto add = [&](double share, auto &test) {
				return share + test.keys->count / Statistics(ColumnOf(test)).distinct;
			};
			product.equalities.push_back(
				MinValue(std::accumulate(restriction->begin(), restriction->end(), 0.0, add), 1.0));
		}
	}
	for (auto restriction : restrictions) {
		if (auto &first = restriction->front(); first.margin_days > 0 && first.IsEquality()) {
			product.others *= ShareOfPeriods(first, product);
		}
	}
	// Columns are seldom independent, so each further equality counts for less.
	std::sort(product.equalities.begin(), product.equalities.end());
	double given = product.others, weight = 1;
	for (auto share : product.equalities) {
		given *= std::pow(share, std::exchange(weight, weight / 2));
	}
	for (auto &[column, range] : product.ranges) {
		given *= MaxValue(range.second - range.first, 1 / Statistics(column).distinct);
	}
	return {given, product.equalities.empty() ? 1 : product.equalities[0]};
}

} // namespace lbx::narrow
