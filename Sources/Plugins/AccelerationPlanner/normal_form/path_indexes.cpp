// A scan asks the kernels' indexes for the rows that its filters can pass, but DuckDB gives it only filters on one
// column, and a path reads two. So a condition that picks values of a path is also attached to the scan, as a filter
// that the scan need not apply:
//
//   SELECT * FROM spans WHERE attributes['order'] = 'a17' ORDER BY began_at
//
// So is a condition that computes something from a text, whose results the kernels keep:
//
//   SELECT * FROM spans WHERE (report ->> 'wait_ms')::int > 600000 AND began_at > '2026-03-17 09:01'
//
// Its columns are numbered as in the snapshot. Only the lookup (operators/index_lookup.cpp) reads it.
#include "list_calls.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/expression_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// `path = constant`, or IN with constants.
bool PicksValuesOfPath(const Expression &condition) {
	auto kind = condition.GetExpressionType();
	idx_t paths = 0, others = 0;
	ExpressionIterator::EnumerateChildren(
		condition, [&](const Expression &child) { (StoredPathOf(child) ? paths : others) += !ConstantOf(child); });
	return (kind == ExpressionType::COMPARE_EQUAL || kind == ExpressionType::COMPARE_IN) && paths == 1 && others == 0;
}

// DuckDB has written a short IN list as alternatives. Null for any other condition.
Bound AlternativesAsList(const Expression &condition) {
	if (condition.GetExpressionType() != ExpressionType::CONJUNCTION_OR) {
		return nullptr;
	}
	auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
	for (auto &alternative : condition.Cast<BoundConjunctionExpression>().children) {
		if (alternative->GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
			return nullptr;
		}
		auto &sides = alternative->Cast<BoundComparisonExpression>();
		if (list->children.empty()) {
			list->children.push_back(sides.left->Copy());
		}
		if (!sides.left->Equals(*list->children[0])) {
			return nullptr;
		}
		list->children.push_back(sides.right->Copy());
	}
	return std::move(list);
}

Bound OverSnapshot(const LogicalGet &scan, Bound condition) {
	ReplaceColumns(condition, [&](auto &column) -> Bound {
		auto index = scan.GetColumnIds()[column.binding.column_index].GetPrimaryIndex();
		return make_uniq<BoundColumnRefExpression>(scan.names[index], column.return_type, ColumnBinding(0, index));
	});
	return condition;
}

void AttachToScan(RuleContext &context, LogicalGet &scan, Bound condition) {
	auto last = *ColumnsOf(*condition).rbegin();
	scan.table_filters.PushFilter(ColumnIndex(last),
	                              make_uniq<OptionalFilter>(make_uniq<ExpressionFilter>(std::move(condition))));
	context.Applied();
}

bool ComputesFromText(const Expression &condition) {
	auto is_text = [](const Expression &part) {
		return ColumnOf(part) && part.return_type.id() == LogicalTypeId::VARCHAR;
	};
	return !AnyPart(condition, IsPathCall) && AnyPart(condition, [&](const Expression &part) {
		auto kind = part.GetExpressionClass();
		return (kind == ExpressionClass::BOUND_FUNCTION || kind == ExpressionClass::BOUND_CAST) &&
		       AnyPart(part, is_text);
	});
}

void CollectPushed(const TableFilter &filter, const Expression &column, vector<Bound> &conditions) {
	if (filter.filter_type == TableFilterType::CONJUNCTION_AND) {
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			CollectPushed(*child, column, conditions);
		}
	} else if (filter.filter_type == TableFilterType::EXPRESSION_FILTER) {
		conditions.push_back(filter.ToExpression(column));
	}
}

// `above` are the conditions of the filter over the scan.
void OfferConditionsOf(RuleContext &context, LogicalGet &scan, const vector<Bound> &above) {
	auto &data = *ScanOf(scan);
	if (!data.IsAccelerated() || IsGeneric(data) || data.entry->Shards() ||
	    data.Known()->RowCount() < context.state.options.lookup_rows_min) {
		return;
	}
	vector<Bound> conditions;
	for (auto &[column, filter] : scan.table_filters.filters) {
		if (column < scan.returned_types.size()) {
			CollectPushed(*filter, BoundColumnRefExpression(scan.returned_types[column], {0, column}), conditions);
		}
	}
	for (auto &condition : above) {
		bool is_of_columns = true;
		EachColumn(*condition, [&](auto &column) {
			auto &id = scan.GetColumnIds()[column.binding.column_index];
			is_of_columns &= !id.IsVirtualColumn() && !id.HasChildren();
		});
		if (is_of_columns) {
			conditions.push_back(OverSnapshot(scan, condition->Copy()));
		}
	}
	for (auto &condition : conditions) {
		if (ComputesFromText(*condition) && !Signature(*condition, ExpressionSettings::Of(context.context)).empty()) {
			AttachToScan(context, scan, std::move(condition));
		}
	}
}

// DuckDB leaves a condition that can fail above the projection of a subquery or view. That also keeps it from the rows
// that a policy hides, so a restricted user's stays there. False if no scan is below.
bool OfferThroughProjections(RuleContext &context, LogicalOperator &input, const vector<Bound> &conditions) {
	if (ScanOf(input)) {
		return OfferConditionsOf(context, input.Cast<LogicalGet>(), conditions), true;
	} else if (input.type != LogicalOperatorType::LOGICAL_PROJECTION || context.state.facts->is_restricted) {
		return false;
	}
	vector<Bound> below;
	for (auto &condition : conditions) {
		bool is_of_columns = true;
		ReplaceColumns(below.emplace_back(condition->Copy()), [&](auto &column) {
			is_of_columns &= ColumnOf(*input.expressions[column.binding.column_index]) != nullptr;
			return input.expressions[column.binding.column_index]->Copy();
		});
		below.resize(below.size() - !is_of_columns);
	}
	return OfferThroughProjections(context, *input.children[0], below);
}

// The kernels test all rows before the scan starts. Below a limit or a join it may need only a few of them.
void OfferConditionsBelow(RuleContext &context, LogicalOperator &op) {
	if (ScanOf(op)) {
		return OfferConditionsOf(context, op.Cast<LogicalGet>(), {});
	}
	switch (op.type) {
	case LogicalOperatorType::LOGICAL_FILTER:
		if (OfferThroughProjections(context, *op.children[0], op.expressions)) {
			return;
		}
		[[fallthrough]];
	case LogicalOperatorType::LOGICAL_PROJECTION:
	case LogicalOperatorType::LOGICAL_ORDER_BY:
	case LogicalOperatorType::LOGICAL_DISTINCT:
	case LogicalOperatorType::LOGICAL_WINDOW:
	case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
	case LogicalOperatorType::LOGICAL_UNION:
	case LogicalOperatorType::LOGICAL_EXPLAIN:
		for (auto &child : op.children) {
			OfferConditionsBelow(context, *child);
		}
		return;
	default:
		return;
	}
}

} // namespace

void OfferPathsToIndexes(RuleContext &context) {
	// An index would compute a restricted user's path for all rows.
	if (context.state.facts->is_untrusted) {
		return;
	}
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (op.type != LogicalOperatorType::LOGICAL_FILTER || !ScanOf(*op.children[0]) ||
		    !ScanOf(*op.children[0])->IsAccelerated()) {
			return;
		}
		for (auto &condition : op.expressions) {
			auto list = AlternativesAsList(*condition);
			if (auto &own = list ? list : condition; PicksValuesOfPath(*own)) {
				auto &scan = op.children[0]->Cast<LogicalGet>();
				AttachToScan(context, scan, OverSnapshot(scan, own->Copy()));
			}
		}
	});
}

void OfferConditions(RuleContext &context) {
	// The kernels may evaluate a condition without the policy that stands before it.
	if (!context.state.facts->is_untrusted) {
		OfferConditionsBelow(context, *context.root);
	}
}

} // namespace lbx
