// The joins of an id plan compare ids for equality, and integers for order. Everything else is put together from those:
//
//   another condition of an inner join     a filter of the pairs
//   another condition of any other join    the left rows, joined by their number with the pairs that pass
//   IN and EXISTS                          whether a row has any partner
//   unnest(array_agg(x))                   the groups, joined with their own rows
#include "translator.hpp"

#include <list>

namespace lbx::ids {

using namespace duckdb;

namespace {

// An input may be joined without an equality if it has at most so many rows, as a series of days has.
constexpr double CROSSED_ROWS_MAX = 4096;
// A larger dimension is better looked up in its join index, which is kept.
constexpr double DIMENSION_ROWS_MAX = 250'000;
// Of a column that the statement does not know.
const ColumnBinding LEFT_ROW(DConstants::INVALID_INDEX, 0);

bool IsOver(const Expression &expression, const Block &block) {
	bool is_own = !expression.IsScalar();
	EachColumn(expression, [&](auto &column) { is_own &= block.columns.count(column.binding) > 0; });
	return is_own;
}

template <class Test>
vector<Bound> TakeIf(vector<Bound> &conditions, Test test) {
	auto end = std::stable_partition(conditions.begin(), conditions.end(), [&](auto &own) { return !test(*own); });
	vector<Bound> taken(std::make_move_iterator(end), std::make_move_iterator(conditions.end()));
	conditions.erase(end, conditions.end());
	return taken;
}

vector<Bound> TakeConditionsOn(LogicalOperator &input, vector<Bound> &conditions) {
	auto tables = OutputTables(input);
	return TakeIf(conditions, [&](auto &own) { return ReadsOnly(own, tables); });
}

bool AreEquated(const vector<Bound> &conditions, const Block &a, const Block &b) {
	return std::any_of(conditions.begin(), conditions.end(), [&](auto &condition) {
		if (!Comparison{nullptr, nullptr, condition->GetExpressionType()}.IsEquality()) {
			return false;
		}
		auto &sides = condition->template Cast<BoundComparisonExpression>();
		return (IsOver(*sides.left, a) && IsOver(*sides.right, b)) ||
		       (IsOver(*sides.left, b) && IsOver(*sides.right, a));
	});
}

vector<Bound> ConditionsOfJoin(LogicalOperator &join) {
	if (join.type != LogicalOperatorType::LOGICAL_DELIM_JOIN) {
		return ConditionsOf(join);
	}
	auto &own = join.Cast<LogicalComparisonJoin>();
	vector<Bound> conditions;
	for (auto &condition : own.conditions) {
		conditions.push_back(make_uniq<BoundComparisonExpression>(condition.comparison, condition.left->Copy(),
		                                                          condition.right->Copy()));
	}
	if (own.predicate) {
		conditions.push_back(own.predicate->Copy());
	}
	return conditions;
}

bool IsOfOuterValues(const JoinCondition &condition) {
	return condition.comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM;
}

} // namespace

std::optional<Comparison> Translator::ComparisonOf(const Expression &condition, const Block &left, const Block &right) {
	auto type = condition.GetExpressionType();
	if (condition.GetExpressionClass() != ExpressionClass::BOUND_COMPARISON ||
	    type == ExpressionType::COMPARE_NOTEQUAL || type == ExpressionType::COMPARE_DISTINCT_FROM) {
		return {};
	}
	const Expression *first = condition.Cast<BoundComparisonExpression>().left.get();
	const Expression *second = condition.Cast<BoundComparisonExpression>().right.get();
	if (IsOver(*first, right)) {
		std::tie(first, second, type) = std::tuple(second, first, FlipComparisonExpression(type));
	}
	if (!IsOver(*first, left) || !IsOver(*second, right) || first->return_type != second->return_type ||
	    !EqualsByBytes(first->return_type) || !EqualsByBytes(second->return_type)) {
		return {};
	}
	if (KindOf(first->return_type) == LBX_VALUE_INTEGER) {
		for (auto side : {&first, &second}) {
			auto &narrow = WithoutIntegerWidening(**side);
			*side = KindOf(narrow.return_type) == LBX_VALUE_INTEGER ? &narrow : *side;
		}
	} else if (!Comparison{nullptr, nullptr, type}.IsEquality()) {
		return {};
	}
	return Comparison{Compute(left, *first), Compute(right, *second), type};
}

Block Translator::Paired(Relation::Kind kind, Block left, Block right, vector<Comparison> comparisons) {
	auto join = Join(kind, left.relation, right.relation, std::move(comparisons));
	auto result = Lifted(std::move(left), RowsOf(join, 0));
	result.columns.merge(Lifted(right, RowsOf(join, 1)).columns);
	result.is_held &= right.is_held;
	result.is_keyed |= right.is_keyed || (result.has_level && right.has_level);
	result.has_level |= right.has_level;
	result.is_filtered |= right.is_filtered;
	result.scanned.merge(right.scanned);
	return result;
}

// `drops_rows`: left rows without a partner do not reach the result.
Block Translator::Joined(Relation::Kind kind, Block left, Block right, vector<Bound> conditions, bool drops_rows) {
	vector<Comparison> comparisons;
	bool has_equality = false, has_large_key = false;
	TakeIf(conditions, [&](const Expression &condition) {
		auto own = ComparisonOf(condition, left, right);
		if (own) {
			has_equality |= own->IsEquality();
			has_large_key |= own->IsEquality() && IsLargeKey(*own->left) && IsLargeKey(*own->right);
			comparisons.push_back(*own);
		}
		return own.has_value();
	});
	auto fewer_rows = MinValue(left.relation->rows, right.relation->rows);
	if (!has_equality && fewer_rows > CROSSED_ROWS_MAX) {
		throw Declined{{Obstacle::NO_JOIN_KEY, "a subquery"}};
	}
	bool is_self_join =
		std::any_of(right.scanned.begin(), right.scanned.end(), [&](auto &own) { return left.scanned.count(own); });
	// The filter of a dimension becomes one of the fact's key there, whose selection is kept.
	if (!is_self_join && !left.has_level && !right.has_level && !right.scanned.empty() &&
	    (fewer_rows > DIMENSION_ROWS_MAX || (drops_rows && right.is_filtered))) {
		throw Declined{Obstacle::SMALL_DIMENSIONS};
	}
	bool is_level = is_self_join && has_large_key;
	has_seen_level |= is_level;
	Block result;
	if (conditions.empty() || kind == Relation::INNER_JOIN) {
		result =
			Filtered(Paired(kind, std::move(left), std::move(right), std::move(comparisons)), std::move(conditions));
	} else {
		auto numbered = left;
		auto left_row = numbered.columns[LEFT_ROW] = RowNumbers(left.relation);
		auto pairs =
			Filtered(Paired(Relation::INNER_JOIN, std::move(numbered), std::move(right), std::move(comparisons)),
		             std::move(conditions));
		Comparison same_row{left_row, pairs.columns.extract(LEFT_ROW).mapped(), ExpressionType::COMPARE_EQUAL};
		pairs.has_level &= !left.has_level;
		result = Paired(kind, std::move(left), std::move(pairs), {same_row});
	}
	result.has_level |= is_level;
	return result;
}

void Translator::CollectInputs(LogicalPlan &plan, vector<LogicalPlan *> &inputs, vector<Bound> &conditions) {
	if (JoinTypeOf(*plan) != JoinType::INNER || plan->type == LogicalOperatorType::LOGICAL_DELIM_JOIN ||
	    plan->type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN) {
		return inputs.push_back(&plan);
	}
	for (auto &condition : ConditionsOf(*plan)) {
		conditions.push_back(std::move(condition));
	}
	for (auto &child : plan->children) {
		CollectInputs(child, inputs, conditions);
	}
}

// The largest input comes first, and then each that an equality joins to those before it. The conditions that read
// anything else are left.
Block Translator::JoinInputs(const vector<LogicalPlan *> &inputs, vector<Bound> &conditions, bool ignores_duplicates) {
	std::list<Block> blocks;
	for (auto input : inputs) {
		blocks.push_back(Translate(*input, TakeConditionsOn(**input, conditions), ignores_duplicates));
	}
	blocks.sort([](auto &a, auto &b) { return a.relation->rows > b.relation->rows; });
	auto result = std::move(blocks.front());
	for (blocks.pop_front(); !blocks.empty();) {
		auto next =
			std::find_if(blocks.begin(), blocks.end(), [&](auto &own) { return AreEquated(conditions, result, own); });
		next = next == blocks.end() ? std::prev(next) : next;
		auto both = result;
		both.columns.insert(next->columns.begin(), next->columns.end());
		auto own = TakeIf(conditions, [&](auto &condition) { return IsOver(condition, both); });
		result = Joined(Relation::INNER_JOIN, std::move(result), std::move(*next), std::move(own), true);
		blocks.erase(next);
	}
	return result;
}

Block Translator::TranslateInnerJoins(LogicalPlan &plan, vector<Bound> &conditions, bool ignores_duplicates) {
	vector<LogicalPlan *> inputs;
	CollectInputs(plan, inputs, conditions);
	return JoinInputs(inputs, conditions, ignores_duplicates);
}

// Of an EXISTS that only filters its rows by the outer row, which DuckDB has crossed them with: those rows. Sets the
// conditions, over the outer row itself.
std::optional<Block> Translator::TranslateExists(LogicalComparisonJoin &join, vector<Bound> &conditions) {
	auto &outer = join.duplicate_eliminated_columns;
	auto plan = &join.children[1];
	while ((*plan)->type == LogicalOperatorType::LOGICAL_PROJECTION) {
		plan = &(*plan)->children[0];
	}
	if ((*plan)->type != LogicalOperatorType::LOGICAL_FILTER || join.predicate ||
	    join.conditions.size() != outer.size() ||
	    !std::all_of(join.conditions.begin(), join.conditions.end(), IsOfOuterValues)) {
		return {};
	}
	auto own = ConditionsOf(**plan);
	vector<LogicalPlan *> inputs;
	CollectInputs((*plan)->children[0], inputs, own);
	auto values = std::find_if(inputs.begin(), inputs.end(),
	                           [](auto input) { return (*input)->type == LogicalOperatorType::LOGICAL_DELIM_GET; });
	if (values == inputs.end() || inputs.size() < 2) {
		return {};
	}
	auto table = (**values)->GetTableIndex()[0];
	inputs.erase(values);
	if (std::any_of(inputs.begin(), inputs.end(),
	                [](auto input) { return Contains(**input, LogicalOperatorType::LOGICAL_DELIM_GET); })) {
		return {};
	}
	for (auto &condition : own) {
		ReplaceColumns(condition, [&](auto &column) {
			return column.binding.table_index == table ? outer[column.binding.column_index]->Copy() : nullptr;
		});
	}
	conditions = std::move(own);
	return JoinInputs(inputs, conditions, true);
}

Block Translator::TranslateCorrelated(LogicalComparisonJoin &join, const Block &outer, vector<Bound> &conditions) {
	auto keys = KeysOf(outer, join.duplicate_eliminated_columns, EqualsByBytes);
	auto first_rows = RowsOf(Group(outer.relation, keys));
	auto values = outer;
	values.relation = first_rows->relation;
	values.columns.clear();
	for (auto &key : keys) {
		key = Taken(key, first_rows);
	}
	outer_values.emplace_back(std::move(values), std::move(keys));
	auto block = Translate(join.children[1], TakeConditionsOn(*join.children[1], conditions), false);
	outer_values.pop_back();
	return block;
}

Block Translator::TranslateOuterValues(LogicalOperator &get) {
	auto bindings = get.GetColumnBindings();
	if (outer_values.empty() || outer_values.back().second.size() != bindings.size()) {
		throw Declined{Obstacle::READS_OUTER_ROW};
	}
	auto block = outer_values.back().first;
	for (idx_t i = 0; i < bindings.size(); i++) {
		block.columns[bindings[i]] = outer_values.back().second[i];
	}
	return block;
}

Block Translator::TranslateJoin(LogicalJoin &join, vector<Bound> &conditions, bool ignores_duplicates) {
	auto type = join.join_type;
	bool asks_for_any = type == JoinType::MARK || type == JoinType::SEMI || type == JoinType::ANTI;
	auto correlated =
		join.type == LogicalOperatorType::LOGICAL_DELIM_JOIN ? &join.Cast<LogicalComparisonJoin>() : nullptr;
	if ((!asks_for_any && type != JoinType::LEFT && type != JoinType::RIGHT && type != JoinType::SINGLE &&
	     type != JoinType::INNER) ||
	    (correlated && (correlated->delim_flipped || type == JoinType::RIGHT))) {
		throw Declined{{Obstacle::BARRIER, "a FULL JOIN"}};
	}
	auto &kept = join.children[type == JoinType::RIGHT], &other = join.children[type != JoinType::RIGHT];
	auto left = Translate(kept, TakeConditionsOn(*kept, conditions), ignores_duplicates);
	// As a filter of its own, a mark that is NULL is as good as false.
	bool drops_rows = type == JoinType::SEMI || type == JoinType::INNER ||
	                  (type == JoinType::MARK && std::any_of(conditions.begin(), conditions.end(), [&](auto &own) {
						   return ColumnOf(*own) && ColumnOf(*own)->binding.table_index == join.mark_index;
					   }));
	bool may_be_null =
		type == JoinType::MARK && !drops_rows &&
		!(correlated && std::all_of(correlated->conditions.begin(), correlated->conditions.end(), IsOfOuterValues));
	auto own = ConditionsOfJoin(join);
	if (may_be_null &&
	    (correlated || own.size() != 1 || own[0]->GetExpressionType() != ExpressionType::COMPARE_EQUAL)) {
		throw Declined{{Obstacle::BARRIER, "a subquery of IN"}};
	}
	auto right = correlated && asks_for_any ? TranslateExists(*correlated, own) : std::nullopt;
	if (!right) {
		right = correlated ? TranslateCorrelated(*correlated, left, own)
		                   : Translate(other, may_be_null ? vector<Bound>() : TakeConditionsOn(*other, own),
		                               asks_for_any || (ignores_duplicates && type != JoinType::SINGLE));
	}
	if (may_be_null && !ComparisonOf(*own[0], left, *right)) {
		throw Declined{Obstacle::INEXACT_KEYS};
	}
	auto kind = asks_for_any               ? Relation::ANY_JOIN
	            : type == JoinType::INNER  ? Relation::INNER_JOIN
	            : type == JoinType::SINGLE ? Relation::SINGLE_JOIN
	                                       : Relation::LEFT_JOIN;
	if (asks_for_any) {
		right->is_held = true;
	}
	auto result = Joined(kind, std::move(left), std::move(*right), std::move(own), drops_rows);
	if (!asks_for_any) {
		return result;
	}
	auto joined = result.relation;
	auto mark =
		Add({{}, Column::MARK, joined, LogicalType::BOOLEAN, {RowsOf(joined, 1)}, 0, may_be_null ? joined : nullptr});
	if (type == JoinType::MARK) {
		result.columns[{join.mark_index, 0}] = mark;
		return result;
	}
	return Lifted(std::move(result), RowsOf(Filter(Present(Choice(mark, mark, nullptr), type == JoinType::ANTI))));
}

Block Translator::TranslateUnnest(LogicalUnnest &unnest, bool ignores_duplicates) {
	auto input = Translate(unnest.children[0], {}, ignores_duplicates);
	auto list = Compute(input, *unnest.expressions[0]->Cast<BoundUnnestExpression>().child);
	auto aggregate = list->kind == Column::TAKEN ? list->arguments[0] : list;
	auto members = lists.find(aggregate);
	if (unnest.expressions.size() != 1 || members == lists.end()) {
		throw Declined{{Obstacle::BARRIER, "a set-returning function"}};
	}
	has_sorted_input |= members->second.groups != aggregate->arguments[0];
	auto groups = RowNumbers(aggregate->relation);
	groups = list == aggregate ? groups : Taken(groups, list->arguments[1]);
	Block elements{members->second.groups->relation, {{{unnest.unnest_index, 0}, members->second.values[0]}}};
	elements.has_level = input.has_level;
	return Paired(Relation::INNER_JOIN, std::move(input), std::move(elements),
	              {{groups, members->second.groups, ExpressionType::COMPARE_EQUAL}});
}

} // namespace lbx::ids
