// A subquery that compares its outer values with a small dataset is tied to the outer row by one equality instead: that
// of their class (outer_classes.hpp). It can then become a join with one row for each class (subqueries.cpp).
//
//   SELECT price FROM rates r WHERE r.machine = j.machine AND r.since <= j.at ORDER BY since DESC LIMIT 1
//   SELECT price FROM rates r, classes c WHERE r.machine = c.machine AND r.since <= c.at
//     AND c.number = lbx_class(j.machine, j.at) ORDER BY since DESC LIMIT 1
//
// The comparisons may stand under AND and OR, where false and NULL have the same effect.
#include "class_joins.hpp"
#include "Plugins/AccelerationBasics/lookups/dimension.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "Plugins/AccelerationBasics/lookups/outer_classes.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// All classes are computed, however few outer rows a filter leaves. This many pairs take some milliseconds.
constexpr double CLASS_PAIRS_MAX = 32'768, OUTER_ROWS_PER_PAIR_MIN = 2;

class ClassJoin {
public:
	ClassJoin(RuleContext &context, LogicalOperator &filter, LogicalOperator &outer_rows, const TableSet &inner)
		: context(context), filter(filter), outer_rows(outer_rows), outer(OutputTables(outer_rows)), inner(inner) {}

	std::optional<Obstacle> Run() {
		auto fits = [&](Bound &condition) { return AddCondition(*condition, true); };
		bool compares = std::all_of(filter.expressions.begin(), filter.expressions.end(), fits);
		auto rows = compares && scan ? CurrentRows(context.context, *scan) : nullptr;
		// Stages and sources do not know the function.
		if (!rows || context.state.facts->HasRowsElsewhere()) {
			return Obstacle::NOT_A_COMPARISON;
		}
		auto pairs_max = MinValue(CLASS_PAIRS_MAX, RowsAtMost(context, outer_rows) / OUTER_ROWS_PER_PAIR_MIN);
		auto classes =
			rows->RowCount() <= MinValue<double>(OuterClasses::ROWS_MAX, pairs_max) ? ReadClasses(rows) : nullptr;
		// Any other relation of the subquery would be joined for each class too.
		if (!classes || classes->Pairs() > pairs_max || RowsAtMost(context, filter) > pairs_max) {
			return Obstacle::MANY_CLASSES;
		}
		AssumeRows(context.context, *scan, rows);
		Rewrite(std::move(classes));
		return {};
	}

private:
	struct OuterValue {
		ComparedValue::Kind kind;
		vector<Bound *> places;
		// Over the relation's columns.
		vector<Bound> compared;
	};

	bool ReadsOuter(const Expression &expression) const {
		bool reads = false;
		EachColumn(expression, [&](auto &column) { reads |= !inner.count(column.binding.table_index); });
		return reads;
	}

	bool AddCondition(Expression &condition, bool must_hold) {
		auto kind = condition.GetExpressionType();
		if (!ReadsOuter(condition)) {
			return true;
		} else if (condition.GetExpressionClass() == ExpressionClass::BOUND_CONJUNCTION) {
			auto &parts = condition.Cast<BoundConjunctionExpression>().children;
			auto fits = [&](Bound &part) {
				return AddCondition(*part, must_hold && kind == ExpressionType::CONJUNCTION_AND);
			};
			return std::all_of(parts.begin(), parts.end(), fits);
		} else if (condition.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
			auto &between = condition.Cast<BoundBetweenExpression>();
			auto fits = [&](Bound &end) {
				return !ReadsOuter(*between.input) && !ReadsOuter(*end) ||
				       AddComparison(between.input, end, ComparedValue::ORDERED);
			};
			return fits(between.lower) && fits(between.upper);
		} else if (kind < ExpressionType::COMPARE_EQUAL || kind > ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
			return false;
		}
		auto &sides = condition.Cast<BoundComparisonExpression>();
		auto equality = must_hold ? ComparedValue::KEY : ComparedValue::MEMBER;
		return AddComparison(sides.left, sides.right,
		                     kind == ExpressionType::COMPARE_EQUAL ? equality : ComparedValue::ORDERED);
	}

	// A column of the scan, or a cast of one that means the same in each dialect and zone. Otherwise null.
	Bound OverRelation(const Expression &side) {
		bool is_day = side.GetExpressionClass() == ExpressionClass::BOUND_CAST &&
		              side.return_type == LogicalType::TIMESTAMP &&
		              side.Cast<BoundCastExpression>().child->return_type == LogicalType::DATE;
		auto origin = OriginOf(filter, is_day ? *side.Cast<BoundCastExpression>().child : side);
		if (!origin.scan || (scan && scan != origin.scan)) {
			return nullptr;
		}
		scan = origin.scan;
		auto column =
			make_uniq<BoundColumnRefExpression>(scan->returned_types[origin.column], ColumnBinding(0, origin.column));
		return BoundCastExpression::AddCastToType(context.context, std::move(column), side.return_type);
	}

	bool AddComparison(Bound &left, Bound &right, ComparedValue::Kind kind) {
		auto &own = ReadsOuter(*left) ? left : right;
		auto &type = own->return_type;
		auto compared = OverRelation(*(&own == &left ? right : left));
		bool is_ordered = KindOf(type) == LBX_VALUE_INTEGER && type.id() != LogicalTypeId::BOOLEAN;
		if (!compared || !ReadsOnly(*own, outer) || !IsCheap(*own) || compared->return_type != type ||
		    !EqualsByBytes(type) || type.id() == LogicalTypeId::ENUM ||
		    (kind == ComparedValue::ORDERED && !is_ordered)) {
			return false;
		}
		auto is_key = [](auto &value) { return value.kind == ComparedValue::KEY; };
		if (kind == ComparedValue::KEY &&
		    std::count_if(values.begin(), values.end(), is_key) == OuterClasses::KEYS_MAX) {
			kind = ComparedValue::MEMBER;
		}
		auto same =
			std::find_if(values.begin(), values.end(), [&](auto &value) { return (*value.places[0])->Equals(*own); });
		auto &value = same == values.end() ? values.emplace_back(OuterValue{kind}) : *same;
		value.places.push_back(&own);
		value.compared.insert(kind == ComparedValue::KEY ? value.compared.begin() : value.compared.end(),
		                      std::move(compared));
		value.kind = is_key(value) || kind == ComparedValue::KEY ? ComparedValue::KEY : MaxValue(value.kind, kind);
		return true;
	}

	shared_ptr<const OuterClasses> ReadClasses(const shared_ptr<Snapshot> &rows) const {
		vector<ComparedValue> read;
		vector<const Expression *> columns;
		for (auto &value : values) {
			read.push_back({value.kind, value.compared[0]->return_type, vector<vector<Value>>(value.compared.size())});
			for (auto &column : value.compared) {
				columns.push_back(column.get());
			}
		}
		Dimension relation;
		relation.Seal(rows, ExpressionSettings::Of(context.context));
		try {
			relation.Scan(context.context, {}, columns, [&](DataChunk &chunk, const uint32_t *) {
				auto cells = chunk.data.begin();
				for (auto &value : read) {
					for (auto column = value.columns.begin(); column != value.columns.end(); column++, cells++) {
						for (idx_t row = 0; row < chunk.size(); row++) {
							column->push_back(cells->GetValue(row));
						}
					}
				}
				return true;
			});
		} catch (const std::exception &error) {
			RethrowUnlessOfValue(error);
			return nullptr;
		}
		return make_shared_ptr<const OuterClasses>(std::move(read));
	}

	void Rewrite(shared_ptr<const OuterClasses> classes) {
		auto table = context.binder.GenerateTableIndex();
		auto representatives = classes->Representatives(context.context);
		auto types = representatives->Types();
		vector<Bound> arguments;
		for (auto &value : values) {
			arguments.push_back((*value.places[0])->Copy());
			for (auto place : value.places) {
				*place = make_uniq<BoundColumnRefExpression>("class", types[arguments.size()],
				                                             ColumnBinding(table, arguments.size()));
			}
		}
		auto number = make_uniq<BoundColumnRefExpression>("class", LogicalType::INTEGER, ColumnBinding(table, 0));
		filter.expressions.push_back(make_uniq<BoundComparisonExpression>(
			ExpressionType::COMPARE_EQUAL, ClassOf(std::move(classes), std::move(arguments)), std::move(number)));
		auto rows = make_uniq<LogicalColumnDataGet>(table, types, std::move(representatives));
		rows->SetEstimatedCardinality(rows->collection->Count());
		filter.children[0] = make_uniq<LogicalCrossProduct>(std::move(filter.children[0]), std::move(rows));
	}

	RuleContext &context;
	LogicalOperator &filter, &outer_rows;
	const TableSet outer;
	const TableSet &inner;
	LogicalGet *scan = nullptr;
	vector<OuterValue> values;
};

} // namespace

std::optional<Obstacle> CorrelateByClass(RuleContext &context, LogicalOperator &filter, LogicalOperator &outer_rows,
                                         const TableSet &inner) {
	return ClassJoin(context, filter, outer_rows, inner).Run();
}

} // namespace lbx
