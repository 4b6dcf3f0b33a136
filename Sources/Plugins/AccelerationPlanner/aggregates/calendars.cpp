#include "calendars.hpp"
#include "Plugins/AccelerationBasics/terms/splitter.hpp"
#include "../joins/join_tree.hpp"
#include "Plugins/AccelerationBasics/lookups/calendar_steps.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t SERIES_ROWS_MAX = 100'000;
// With fewer times the fact is grouped by them, and those partials can be cached.
constexpr double GROUPED_TIMES_MAX = 16384;

// The comparisons of one expression of the fact with a series, among conditions that must all hold.
class RangeFinder {
public:
	RangeFinder(TermSplitter &splitter, LogicalOperator &series) : splitter(splitter) {
		LogicalJoin::GetTableReferences(series, tables);
	}

	void AddCondition(Bound *condition) {
		if (!condition) {
			return;
		}
		auto &own = **condition;
		if (own.GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
			ExpressionIterator::EnumerateChildren(own, [&](Bound &part) { AddCondition(&part); });
		} else if (own.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
			auto &sides = own.Cast<BoundComparisonExpression>();
			AddComparison(&sides.left, own.GetExpressionType(), &sides.right);
		} else if (own.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
			auto &between = own.Cast<BoundBetweenExpression>();
			if (Fits(*between.input, *between.lower) && Fits(*between.input, *between.upper)) {
				times.push_back(&between.input);
				AddBound(between.LowerComparisonType(), *between.lower);
				AddBound(between.UpperComparisonType(), *between.upper);
			}
		}
	}

	void AddComparison(Bound *left, ExpressionType kind, Bound *right) {
		if (!left || !right || kind < ExpressionType::COMPARE_LESSTHAN ||
		    kind > ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
			return;
		}
		if (!splitter.IsOfDataset(**left)) {
			std::swap(left, right);
			kind = FlipComparisonExpression(kind);
		}
		if (Fits(**left, **right)) {
			times.push_back(left);
			AddBound(kind, **right);
		}
	}

	vector<Bound *> times;
	vector<Bound> bounds;
	vector<bool> starts_after;
	bool has_lower = false, has_upper = false;

private:
	bool Fits(const Expression &time, const Expression &bound) const {
		bool is_of_series = !bound.IsScalar();
		EachColumn(bound, [&](auto &column) { is_of_series &= tables.count(column.binding.table_index) > 0; });
		auto &type = time.return_type;
		return is_of_series && !time.IsScalar() && splitter.IsOfDataset(time) && type == bound.return_type &&
		       KindOf(type) == LBX_VALUE_INTEGER && EqualsByBytes(type) && (times.empty() || (*times[0])->Equals(time));
	}

	void AddBound(ExpressionType kind, const Expression &bound) {
		bool is_lower =
			kind == ExpressionType::COMPARE_GREATERTHAN || kind == ExpressionType::COMPARE_GREATERTHANOREQUALTO;
		(is_lower ? has_lower : has_upper) = true;
		bounds.push_back(bound.Copy());
		starts_after.push_back(kind == ExpressionType::COMPARE_GREATERTHAN ||
		                       kind == ExpressionType::COMPARE_LESSTHANOREQUALTO);
	}

	TermSplitter &splitter;
	unordered_set<idx_t> tables;
};

void AddConditionsOfJoin(RangeFinder &finder, const Path &path, idx_t place, const Calendar::CopyOf &copy_of) {
	auto &op = **path[place];
	if (op.type == LogicalOperatorType::LOGICAL_ANY_JOIN) {
		finder.AddCondition(copy_of(op.Cast<LogicalAnyJoin>().condition));
	} else if (op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
		auto &join = op.Cast<LogicalComparisonJoin>();
		for (auto &condition : join.conditions) {
			finder.AddComparison(copy_of(condition.left), condition.comparison, copy_of(condition.right));
		}
		finder.AddCondition(copy_of(join.predicate));
	}
	// Above an outer join a filter could also see rows that the series does not have.
	for (idx_t i = place + 1; IsInnerJoin(op) && LastFillingJoin(path) < place && i < path.size(); i++) {
		auto &above = **path[i];
		for (idx_t k = 0; above.type == LogicalOperatorType::LOGICAL_FILTER && k < above.expressions.size(); k++) {
			finder.AddCondition(copy_of(above.expressions[k]));
		}
	}
}

// Whether stored rows are joined by an equality too. Then that finds the partners, and the range costs little.
bool IsKeyedJoin(LogicalOperator &join, LogicalOperator &other) {
	auto generates_rows = [](LogicalOperator &op) { return op.children.empty() && !ScanOf(op); };
	if (join.type != LogicalOperatorType::LOGICAL_COMPARISON_JOIN || AnyOperator(other, generates_rows)) {
		return false;
	}
	auto &conditions = join.Cast<LogicalComparisonJoin>().conditions;
	return std::any_of(conditions.begin(), conditions.end(),
	                   [](auto &condition) { return condition.comparison == ExpressionType::COMPARE_EQUAL; });
}

} // namespace

std::optional<Calendar> Calendar::Find(JoinSearch &search, const Path &path, const JoinTree &tree,
                                       TermSplitter &splitter, const CopyOf &copy_of, vector<Bound> &filters,
                                       bool &joins_periods) {
	for (idx_t place = 1; search.may_derive && place < path.size(); place++) {
		auto &op = **path[place];
		idx_t side = path[place - 1] - op.children.data();
		bool drops_fact = op.children.size() == 2 && (IsInnerJoin(op) || FillsWithNulls(op, side));
		if (!(drops_fact || FillsWithNulls(op, 1 - side)) || tree.IsLookup(op) ||
		    RowsAtMost(search, *op.children[1 - side]) > SERIES_ROWS_MAX) {
			continue;
		}
		RangeFinder finder(splitter, *op.children[1 - side]);
		AddConditionsOfJoin(finder, path, place, copy_of);
		if (finder.times.empty()) {
			continue;
		}
		if (splitter.EstimateGroups({finder.times[0]->get()}).in_all <= GROUPED_TIMES_MAX) {
			joins_periods |= !IsKeyedJoin(op, *op.children[1 - side]);
			continue;
		}
		auto input = Derive(search, op.children[1 - side]);
		if (!input) {
			continue;
		}
		auto call = [&, time = (*finder.times[0])->Copy()](Steps::Kind kind) {
			Steps steps;
			std::tie(steps.kind, steps.number, steps.starts_after) = std::tie(kind, input->number, finder.starts_after);
			return CallOf(std::move(steps), time->Copy(), "");
		};
		for (auto time : finder.times) {
			*time = call(Steps::START);
		}
		if (drops_fact && finder.has_lower) {
			filters.push_back(call(Steps::FROM_FIRST));
		}
		if (drops_fact && finder.has_upper) {
			filters.push_back(call(Steps::BEFORE_LAST));
		}
		Calendar calendar;
		std::tie(calendar.number, calendar.series) = std::tie(input->number, input->plan);
		calendar.bounds = std::move(finder.bounds);
		NoteRewrite(search.context, parts::CALENDAR);
		joins_periods |= !IsKeyedJoin(op, *op.children[1 - side]);
		return calendar;
	}
	return {};
}

void Calendar::TakeSeries(JoinSearch &search, DerivedInputs &inputs) {
	auto &binder = search.optimizer.binder;
	auto columns = ColumnsOfPlan(**series);
	auto before = (*series)->GetColumnBindings();
	auto types = (*series)->types;
	item = binder.GenerateTableIndex();
	definition = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), std::move(columns));
	definition->AddChild(std::move(*series));
	auto read = [&] {
		return make_uniq<LogicalCTERef>(binder.GenerateTableIndex(), item, types,
		                                vector<string>(types.size(), "period"));
	};
	*series = read();
	RenameColumns(*search.root, before, (*series)->GetColumnBindings());
	auto reader = read();
	for (auto &bound : bounds) {
		ReplaceColumns(bound, [&](auto &column) -> Bound {
			auto index = std::find(before.begin(), before.end(), column.binding) - before.begin();
			return make_uniq<BoundColumnRefExpression>(column.return_type, ColumnBinding(reader->table_index, index));
		});
	}
	LogicalPlan projection = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), std::move(bounds));
	projection->AddChild(std::move(reader));
	inputs.Take({number, &projection}, true);
}

void Calendar::DefineSeries(LogicalPlan &plan) {
	auto count = definition->expressions.size();
	plan = make_uniq<LogicalMaterializedCTE>("periods", item, count, std::move(definition), std::move(plan),
	                                         CTEMaterialize::CTE_MATERIALIZE_ALWAYS);
}

} // namespace lbx
