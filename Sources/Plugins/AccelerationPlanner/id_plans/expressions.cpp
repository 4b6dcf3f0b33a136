// Cuts an expression into the columns that need no value of each row:
//
//   coalesce(heir, person), CASE WHEN c THEN person END     a choice, which keeps the ids
//   person IS NULL                                          a test of presence
//   date_trunc('week', t)                                   once for each step of the time
//   kind = 'view'                                           once for each id
//
// Such a part is computed for all rows of its relation. So what stands behind a condition is cut out only if it cannot
// fail.
#include "builder.hpp"
#include "Plugins/AccelerationBasics/lookups/lookups.hpp"
#include "Plugins/AccelerationBasics/lookups/outer_classes.hpp"
#include "Plugins/AccelerationBasics/plan/failures.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

// Each branch is a pass over all rows.
constexpr idx_t BRANCHES_MAX = 4;
// A value must repeat about so often to be worth its id.
constexpr double ROWS_PER_VALUE_MIN = 4;
// The days of a few years.
constexpr double ESTIMATED_STEPS = 1024;

Bound ReferenceTo(const Column *column) {
	return make_uniq<BoundColumnRefExpression>(column->type, ColumnBinding(0, column->number));
}

bool AreComputedByIds(const Columns &arguments) {
	return !arguments.empty() && std::all_of(arguments.begin(), arguments.end(), [](const Column *own) {
		return own->prefers_ids && KindOf(own->type) != LBX_VALUE_REAL && KindOf(own->type) != LBX_VALUE_OPAQUE &&
		       own->distinct * ROWS_PER_VALUE_MIN <=
		           MaxValue(own->relation->rows, ESTIMATED_STEPS * ROWS_PER_VALUE_MIN);
	});
}

// The conditions and values of CASE, or with null conditions those of COALESCE. The last has no condition.
vector<std::pair<const Expression *, const Expression *>> BranchesOf(const Expression &expression) {
	vector<std::pair<const Expression *, const Expression *>> branches;
	if (expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE) {
		for (auto &child : expression.Cast<BoundOperatorExpression>().children) {
			branches.emplace_back(nullptr, child.get());
		}
	} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_CASE) {
		auto &choice = expression.Cast<BoundCaseExpression>();
		for (auto &check : choice.case_checks) {
			branches.emplace_back(check.when_expr.get(), check.then_expr.get());
		}
		branches.emplace_back(nullptr, choice.else_expr.get());
	}
	return branches;
}

// `is_guarded`: it is not evaluated for all rows.
bool IsChoice(const Expression &expression, bool is_guarded) {
	auto branches = BranchesOf(expression);
	bool fits = branches.size() > 1 && branches.size() <= BRANCHES_MAX && !expression.return_type.IsNested();
	for (auto &[condition, value] : branches) {
		fits = fits && value->return_type == expression.return_type &&
		       (ColumnOf(*value) || ConstantOf(*value) || IsChoice(*value, true)) &&
		       (!condition || (condition->return_type == LogicalType::BOOLEAN &&
		                       (!is_guarded || !MayFail(*condition, Trust::DECLARATIONS))));
		is_guarded = true;
	}
	return fits;
}

} // namespace

void FoldConstants(ClientContext &context, Bound &expression) {
	if (ConstantOf(*expression) || ColumnOf(*expression)) {
		return;
	}
	if (Value value; expression->IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context, *expression, value) &&
	                 value.type() == expression->return_type) {
		expression = make_uniq<BoundConstantExpression>(std::move(value));
		return;
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { FoldConstants(context, child); });
}

bool HasPlannerCall(const Expression &expression) {
	return AnyPart(expression, [](auto &part) { return LookupOf(part) || IsClassCall(part) || IsOfCalendar(part); });
}

Columns Builder::ArgumentsOf(const Expression &expression) const {
	Columns arguments;
	EachColumn(expression, [&](auto &reference) {
		auto column = &plan->columns[reference.binding.column_index];
		if (std::find(arguments.begin(), arguments.end(), column) == arguments.end()) {
			arguments.push_back(column);
		}
	});
	return arguments;
}

const Column *Builder::Compute(const Relation *relation, const Expression &expression, const BoundColumns &bound) {
	auto find = [&](const BoundColumnRefExpression &reference) {
		auto found = bound.find(reference.binding);
		return found != bound.end() && reference.depth == 0 && found->second->type == reference.return_type
		           ? found->second
		           : Unreadable(relation, reference.return_type, Obstacle::READS_OUTER_ROW);
	};
	if (auto reference = ColumnOf(expression)) {
		return find(*reference);
	}
	if (HasPlannerCall(expression)) {
		return Unreadable(relation, expression.return_type, Obstacle::NO_SIGNATURE);
	}
	auto copy = expression.Copy();
	ReplaceColumns(copy, [&](auto &reference) { return ReferenceTo(find(reference)); });
	FoldConstants(context, copy);
	return ComputeWhole(relation, std::move(copy));
}

const Column *Builder::Constant(const Relation *relation, Value value) {
	return ComputeWhole(relation, make_uniq<BoundConstantExpression>(std::move(value)));
}

const Column *Builder::ComputeWhole(const Relation *relation, Bound expression) {
	if (auto reference = ColumnOf(*expression)) {
		return &plan->columns[reference->binding.column_index];
	}
	if (auto special = ComputeSpecially(relation, expression)) {
		return special;
	}
	CutOperands(relation, expression, false);
	return AddComputed(relation, std::move(expression), nullptr);
}

// Null for an expression that is evaluated for each row.
const Column *Builder::ComputeSpecially(const Relation *relation, Bound &expression) {
	auto arguments = ArgumentsOf(*expression);
	auto kind = expression->GetExpressionType();
	if (arguments.empty() || expression->return_type.IsNested()) {
		return nullptr;
	}
	if (IsChoice(*expression, false)) {
		return ComputeChoice(relation, *expression);
	}
	if ((kind == ExpressionType::OPERATOR_IS_NULL || kind == ExpressionType::OPERATOR_IS_NOT_NULL) &&
	    ColumnOf(*expression->Cast<BoundOperatorExpression>().children[0])) {
		return Present(arguments[0], kind == ExpressionType::OPERATOR_IS_NULL);
	}
	if (AreComputedByIds(arguments)) {
		return AddComputed(relation, std::move(expression), nullptr);
	}
	if (arguments.size() == 1 && TicksPerDay(arguments[0]->type) > 0 &&
	    expression->return_type != LogicalType::BOOLEAN && EqualsByBytes(expression->return_type)) {
		if (auto time = TimeFunction::Of(context, *expression, arguments[0]->number, is_utc); time && time->grain > 0) {
			return AddComputed(relation, std::move(expression), std::move(time));
		}
	}
	return nullptr;
}

const Column *Builder::ComputeChoice(const Relation *relation, const Expression &expression) {
	auto branches = BranchesOf(expression);
	auto last = ConstantOf(*branches.back().second);
	auto result = last && last->IsNull() ? nullptr : ComputeWhole(relation, branches.back().second->Copy());
	for (auto branch = branches.rbegin() + 1; branch != branches.rend(); branch++) {
		auto value = ComputeWhole(relation, branch->second->Copy());
		result = Choice(branch->first ? ComputeWhole(relation, branch->first->Copy()) : Present(value), value, result);
	}
	return result;
}

void Builder::CutOperands(const Relation *relation, Bound &expression, bool is_guarded) {
	if (expression->GetExpressionType() == ExpressionType::OPERATOR_TRY) {
		return;
	}
	bool guards =
		!BranchesOf(*expression).empty() || expression->GetExpressionClass() == ExpressionClass::BOUND_CONJUNCTION;
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) {
		bool may_cut = !ColumnOf(*child) && (!is_guarded || !MayFail(*child, Trust::DECLARATIONS));
		if (auto special = may_cut ? ComputeSpecially(relation, child) : nullptr) {
			child = ReferenceTo(special);
		} else {
			CutOperands(relation, child, is_guarded);
		}
		is_guarded |= guards;
	});
}

const Column *Builder::AddComputed(const Relation *relation, Bound expression, unique_ptr<TimeFunction> time) {
	Column column{{}, Column::COMPUTED, relation, expression->return_type, ArgumentsOf(*expression)};
	DigestWriter options;
	options.Add(*expression, [&](const ColumnBinding &binding) { return plan->columns[binding.column_index].digest; });
	column.is_computed_by_ids = !column.type.IsNested() && AreComputedByIds(column.arguments);
	column.prefers_ids = time || (column.is_computed_by_ids && column.type != LogicalType::BOOLEAN);
	column.distinct = 1;
	for (auto argument : column.arguments) {
		column.distinct *= argument->distinct;
	}
	column.distinct = time ? ESTIMATED_STEPS : column.type == LogicalType::BOOLEAN ? 2 : column.distinct;
	std::tie(column.expression, column.time) = std::tuple(std::move(expression), std::move(time));
	return Add(std::move(column), std::move(options));
}

} // namespace lbx::ids
