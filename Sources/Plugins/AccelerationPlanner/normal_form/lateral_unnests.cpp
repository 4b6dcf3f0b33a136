// UNNEST of a row's own list in FROM needs no join, and the conditions on the row go below it:
//
//   SELECT g.name FROM signals, unnest(goods) AS l(g) WHERE kind = 'wished'
//   SELECT g.name FROM (SELECT *, unnest(goods) AS g FROM signals WHERE kind = 'wished')
//
// The lateral input is a chain of operators that handle one row at a time, and that starts from a row without columns.
// The outer rows take the place of that row, and each projection of the chain passes their columns on.
#include "list_calls.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

bool IsRowwiseChain(LogicalOperator &op) {
	bool is_rowwise = op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_FILTER ||
	                  op.type == Op::LOGICAL_UNNEST || IsUnnestFunction(op);
	return is_rowwise ? IsRowwiseChain(*op.children[0]) : op.type == Op::LOGICAL_DUMMY_SCAN;
}

// PostgreSQL's dialect computes the list in one lateral input, and unnests it in the next.
bool HandlesList(LogicalOperator &op) {
	auto is_list = [](const Bound &value) { return value->return_type.id() == LogicalTypeId::LIST; };
	return op.type == Op::LOGICAL_UNNEST || std::any_of(op.expressions.begin(), op.expressions.end(), is_list);
}

bool IsLateralUnnest(LogicalOperator &op) {
	if (op.type != Op::LOGICAL_DEPENDENT_JOIN || !op.Cast<LogicalDependentJoin>().is_lateral_join) {
		return false;
	}
	auto &join = op.Cast<LogicalDependentJoin>();
	auto &right = *join.children[1];
	bool only_pads = join.join_type == JoinType::LEFT && IsUnnestFunction(right) && join.conditions.empty() &&
	                 join.arbitrary_expressions.empty() &&
	                 right.children[0]->children[0]->type == Op::LOGICAL_DUMMY_SCAN;
	return (join.join_type == JoinType::INNER || only_pads) && IsRowwiseChain(right) &&
	       AnyOperator(right, HandlesList) && ReadsOnlyOwnRow(join);
}

// The outer rows of the lowest such join to which the condition can move, or null.
LogicalPlan *RowsBeforeUnnest(LogicalOperator &op, const Expression &condition) {
	for (idx_t side = 0; JoinTypeOf(op) != JoinType::INVALID && side < 2; side++) {
		if (KeepsRowsOf(op, side) && ReadsOnly(condition, OutputTables(*op.children[side]))) {
			auto lower = RowsBeforeUnnest(*op.children[side], condition);
			return lower || !IsLateralUnnest(op) ? lower : &op.children[side];
		}
	}
	return op.type == Op::LOGICAL_FILTER ? RowsBeforeUnnest(*op.children[0], condition) : nullptr;
}

// DuckDB would leave those that can fail above the projections, though they may guard the list's own expression.
void FilterBeforeUnnests(LogicalPlan &plan) {
	if (plan->type != Op::LOGICAL_FILTER || !AnyOperator(*plan, IsLateralUnnest)) {
		return;
	}
	auto &conditions = plan->expressions;
	LogicalFilter::SplitPredicates(conditions);
	for (auto &condition : conditions) {
		if (auto rows = RowsBeforeUnnest(*plan->children[0], *condition)) {
			AddFilter(*rows, std::move(condition));
		}
	}
	conditions.erase(std::remove(conditions.begin(), conditions.end(), nullptr), conditions.end());
	if (conditions.empty()) {
		plan = LogicalPlan(std::move(plan->children[0]));
	}
}

void AddUnnested(LogicalOperator &unnest, Bound list) {
	auto call = make_uniq<BoundUnnestExpression>(ListType::GetChildType(list->return_type));
	call->child = std::move(list);
	unnest.expressions.push_back(std::move(call));
}

// With the same columns. Lists that are unnested side by side are padded with NULLs to the longest.
LogicalPlan AsUnnestOperator(ClientContext &context, LogicalGet &function, bool keeps_empty) {
	auto unnest = make_uniq<LogicalUnnest>(function.table_index);
	auto list = std::move(ColumnsOfPlan(*function.children[0])[0]);
	AddUnnested(*unnest, list->Copy());
	if (function.ordinality_idx.IsValid()) {
		auto length = EngineCall(context, "len", Arguments(std::move(list)));
		AddUnnested(*unnest,
		            EngineCall(context, "generate_series", Arguments(Literal(Value::BIGINT(1)), std::move(length))));
	}
	if (keeps_empty) {
		AddUnnested(*unnest, Literal(Value::LIST(LogicalType::BOOLEAN, {Value::BOOLEAN(true)})));
	}
	unnest->children = std::move(function.children);
	return std::move(unnest);
}

void ReplaceLateralJoin(RuleContext &context, LogicalPlan &plan) {
	auto &join = plan->Cast<LogicalDependentJoin>();
	join.children[0]->ResolveOperatorTypes();
	const auto types = join.children[0]->types;
	const auto outer = join.children[0]->GetColumnBindings();
	auto carried = outer;
	auto chain = std::move(join.children[1]);
	EachPlace(chain, [&](LogicalPlan &step) {
		if (step->type == Op::LOGICAL_DUMMY_SCAN) {
			step = std::move(join.children[0]);
		} else if (step->type == Op::LOGICAL_GET) {
			step = AsUnnestOperator(context.context, step->Cast<LogicalGet>(), join.join_type == JoinType::LEFT);
		} else {
			std::for_each(step->expressions.begin(), step->expressions.end(), ResetDepth);
			RenameColumns(*step, outer, carried, step->children[0].get());
			for (idx_t i = 0; step->type == Op::LOGICAL_PROJECTION && i < carried.size(); i++) {
				step->expressions.push_back(make_uniq<BoundColumnRefExpression>(types[i], carried[i]));
				carried[i] = {step->GetTableIndex()[0], step->expressions.size() - 1};
			}
		}
	});
	auto conditions = make_uniq<LogicalFilter>();
	conditions->expressions = std::move(join.arbitrary_expressions);
	for (auto &condition : join.conditions) {
		conditions->expressions.push_back(JoinCondition::CreateExpression(std::move(condition)));
	}
	auto renamed = (plan = std::move(chain)).get();
	if (!conditions->expressions.empty()) {
		PutAbove(plan, std::move(conditions));
	}
	RenameColumns(*context.root, outer, carried, renamed);
	context.Applied();
}

} // namespace

void UnnestWithoutJoins(RuleContext &context) {
	if (!AnyOperator(*context.root, IsLateralUnnest)) {
		return;
	}
	EachPlace(context.root, FilterBeforeUnnests);
	EachPlace(context.root, [&](LogicalPlan &place) {
		if (IsLateralUnnest(*place)) {
			ReplaceLateralJoin(context, place);
		}
	});
}

} // namespace lbx
