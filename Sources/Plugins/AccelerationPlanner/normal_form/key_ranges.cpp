// Headers are numbered in about the order of their dates, so a filter on them is a range of their lines' keys:
//
//   SELECT … FROM orders o LEFT JOIN (SELECT order_id, count(*) FROM lines GROUP BY 1) l ON l.order_id = o.id
//   WHERE o.day >= $1
//   SELECT … FROM orders o LEFT JOIN (SELECT … FROM lines WHERE order_id BETWEEN 81200 AND 90000 GROUP BY 1) l …
//
// This serves the joins in which the header cannot be a lookup. For those, see joins/passing_keys.cpp.
#include "Plugins/AccelerationBasics/lookups/dimension.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Of more rows only the statistics are read.
constexpr idx_t HEADER_ROWS_MAX = 250'000;

class KeyRanges {
public:
	explicit KeyRanges(RuleContext &context) : context(context) {}

	// The filters above, with nothing between that would see the rows which they drop.
	using Filters = vector<LogicalOperator *>;

	void Visit(LogicalOperator &op, Filters filters) {
		if (op.type == LogicalOperatorType::LOGICAL_FILTER) {
			filters.push_back(&op);
		}
		for (idx_t side = 0; op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN && side < 2; side++) {
			auto &join = op.Cast<LogicalComparisonJoin>();
			bool is_filled = join.join_type == JoinType::LEFT && side == 0;
			if (is_filled || (join.join_type == JoinType::INNER && HasBlockBelow(*op.children[1 - side]))) {
				NarrowLines(join, side, filters);
			}
		}
		for (idx_t side = 0; side < op.children.size(); side++) {
			Visit(*op.children[side], Passes(op, side) ? filters : Filters());
		}
	}

private:
	static bool Passes(LogicalOperator &op, idx_t side) {
		return op.type == LogicalOperatorType::LOGICAL_FILTER || op.type == LogicalOperatorType::LOGICAL_PROJECTION ||
		       KeepsRowsOf(op, side);
	}

	static void AddFiltersInside(LogicalOperator &op, Filters &filters) {
		if (op.type == LogicalOperatorType::LOGICAL_FILTER) {
			filters.push_back(&op);
		}
		for (idx_t side = 0; side < op.children.size(); side++) {
			if (Passes(op, side)) {
				AddFiltersInside(*op.children[side], filters);
			}
		}
	}

	// Those that read the scan alone and cannot fail, over its relation's columns.
	vector<Bound> ConditionsOn(LogicalGet &scan, const Filters &filters) const {
		LogicalFilter found;
		for (auto filter : filters) {
			for (auto &condition : ConditionsOf(*filter)) {
				bool fits = ComparesColumns(*condition) && !condition->IsScalar() && !condition->HasParameter();
				ReplaceColumns(condition, [&](auto &column) -> Bound {
					auto origin = fits ? OriginOf(*filter, column) : ColumnOrigin();
					fits = origin.scan == &scan && scan.returned_types[origin.column] == column.return_type;
					return make_uniq<BoundColumnRefExpression>(column.return_type, ColumnBinding(0, origin.column));
				});
				if (fits) {
					found.expressions.push_back(std::move(condition));
				}
			}
		}
		context.optimizer->rewriter.VisitOperator(found);
		return std::move(found.expressions);
	}

	// Nothing if no row passes, or a constant cannot be computed.
	std::optional<Zone> RangeOfKeys(const shared_ptr<Snapshot> &rows, column_t column,
	                                const vector<Bound> &given) const {
		Dimension header;
		header.Seal(rows, ExpressionSettings::Of(context.context));
		vector<const Expression *> conditions;
		for (auto &condition : given) {
			conditions.push_back(condition.get());
		}
		Zone range{INT64_MAX, INT64_MIN};
		BoundColumnRefExpression key(rows->types[column], ColumnBinding(0, column));
		auto widen = [&](DataChunk &values, const uint32_t *) {
			Integers keys(values.data[0], values.size());
			for (idx_t row = 0; row < values.size(); row++) {
				if (!keys.IsNull(row)) {
					range = {MinValue(range.min, keys[row]), MaxValue(range.max, keys[row])};
				}
			}
			return true;
		};
		try {
			if (header.ScannedRows(conditions) > HEADER_ROWS_MAX) {
				std::tie(range.min, range.max) = header.ScannedRange(conditions, column);
			} else {
				header.Scan(context.context, conditions, {&key}, widen);
			}
		} catch (const std::exception &error) {
			RethrowUnlessOfValue(error);
			return {};
		}
		return range.min <= range.max ? std::optional(range) : std::nullopt;
	}

	void NarrowLines(LogicalComparisonJoin &join, idx_t side, Filters filters) {
		auto &header = *join.children[side];
		auto &lines = join.children[1 - side];
		AddFiltersInside(header, filters);
		for (idx_t i = 0; !filters.empty() && i < join.conditions.size(); i++) {
			auto &condition = join.conditions[i];
			auto &key = *(side == 0 ? condition.right : condition.left);
			if (condition.comparison != ExpressionType::COMPARE_EQUAL || !key.return_type.IsIntegral() ||
			    KindOf(key.return_type) != LBX_VALUE_INTEGER || !ComparesColumns(key)) {
				continue;
			}
			auto origin = OriginOf(header, *(side == 0 ? condition.left : condition.right));
			auto rows = origin.scan ? CurrentRows(context.context, *origin.scan) : nullptr;
			// Few groups are better computed for all headers, and kept.
			if (!rows || rows->RowCount() <= context.state.options.merged_groups_max || !origin.LooksUnique() ||
			    RowsAtMost(context, *lines) <= rows->RowCount()) {
				continue;
			}
			auto conditions = ConditionsOn(*origin.scan, filters);
			auto range = conditions.empty() ? std::nullopt : RangeOfKeys(rows, origin.column, conditions);
			auto all = ZoneOfRows(*rows, origin.column);
			if (range && range->min >= all.min && range->max <= all.max &&
			    2 * (__int128(range->max) - range->min) < __int128(all.max) - all.min) {
				AddBound(lines, ExpressionType::COMPARE_GREATERTHANOREQUALTO, key, range->min);
				AddBound(lines, ExpressionType::COMPARE_LESSTHANOREQUALTO, key, range->max);
				AssumeRows(context.context, *origin.scan, *rows);
				context.Applied();
			}
		}
	}

	static void AddBound(LogicalPlan &plan, ExpressionType comparison, const Expression &key, int64_t bound) {
		auto value = make_uniq<BoundConstantExpression>(Value::Numeric(key.return_type, bound));
		AddFilter(plan, make_uniq<BoundComparisonExpression>(comparison, key.Copy(), std::move(value)));
	}

	RuleContext &context;
};

} // namespace

void AddKeyRanges(RuleContext &context) {
	KeyRanges(context).Visit(*context.root, {});
}

} // namespace lbx
