#include "virtual_columns.hpp"
#include "aggregate.hpp"
#include "../lookups/outer_classes.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/summands.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Columns with at most so many combinations of values index a memo directly.
constexpr double FEW_COMBINATIONS = 65536;
constexpr idx_t SUMMAND_MEMO_VALUES_MAX = 16384;

// Whether the children after the first are evaluated for some rows only, or their errors are caught.
bool Guards(const Expression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::BOUND_CASE ||
	       expression.GetExpressionClass() == ExpressionClass::BOUND_CONJUNCTION ||
	       expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE;
}

// Whether the expression reads nothing but `lookup`, which is set to the first one that it meets.
bool ReadsOnly(const Expression *&lookup, const Expression &expression) {
	if (LookupOf(expression)) {
		lookup = lookup ? lookup : &expression;
		return lookup->Equals(expression);
	}
	bool is_alone = !ColumnOf(expression);
	ExpressionIterator::EnumerateChildren(expression,
	                                      [&](const Expression &child) { is_alone &= ReadsOnly(lookup, child); });
	return is_alone;
}

// A function of one column of a dimension, such as an age group. That column has at most as many values as the key.
bool IsOfOneLookup(const Expression &expression) {
	const Expression *lookup = nullptr;
	return !LookupOf(expression) && ReadsOnly(lookup, expression) && lookup && !MayFail(*lookup, Trust::NOTHING) &&
	       KindOf(lookup->return_type) != LBX_VALUE_OPAQUE;
}

// Where only its truth counts, CASE WHEN c THEN true WHEN NOT c THEN false END (passes/guards.cpp) is c.
void KeepTruthOnly(Bound &condition) {
	if (condition->GetExpressionClass() != ExpressionClass::BOUND_CASE) {
		return;
	}
	auto &choice = condition->Cast<BoundCaseExpression>();
	auto &checks = choice.case_checks;
	auto is = [](const Bound &value, const Value &wanted) {
		return ConstantOf(*value) && Value::NotDistinctFrom(*ConstantOf(*value), wanted);
	};
	if (checks.size() == 2 && is(checks[0].then_expr, Value::BOOLEAN(true)) &&
	    is(checks[1].then_expr, Value::BOOLEAN(false)) && is(choice.else_expr, Value(LogicalType::BOOLEAN))) {
		condition = Bound(std::move(checks[0].when_expr));
	}
}

// The dialect puts an aggregate's FILTER around its argument too. Behind the first test no memo could serve the second.
void DropRepeatedTests(Bound &expression, const Expression *holding = nullptr) {
	if (expression->GetExpressionClass() != ExpressionClass::BOUND_CASE) {
		return ExpressionIterator::EnumerateChildren(*expression,
		                                             [&](Bound &child) { DropRepeatedTests(child, holding); });
	}
	auto &first = expression->Cast<BoundCaseExpression>().case_checks[0];
	KeepTruthOnly(first.when_expr);
	DropRepeatedTests(first.when_expr, holding);
	DropRepeatedTests(first.then_expr, first.when_expr.get());
	if (holding && holding->Equals(*first.when_expr) && first.then_expr->return_type == expression->return_type) {
		expression = Bound(std::move(first.then_expr));
	}
}

} // namespace

// An expression while its operands are cut out.
struct VirtualColumns::Cut {
	KernelPlan::Computed computed;
	std::set<column_t> columns;
	bool keeps_whole;
	// Its only operand is then that lookup, whose codes index the memo.
	bool is_of_one_lookup;

	Bound Reference(lbx_kernel_operand operand, const LogicalType &type) {
		auto &operands = computed.operands;
		auto is_same = [&](auto &own) {
			return own.is_expression == operand.is_expression && own.source == operand.source;
		};
		idx_t index = std::find_if(operands.begin(), operands.end(), is_same) - operands.begin();
		if (index == operands.size()) {
			operands.push_back(operand);
			computed.operand_types.push_back(type);
		}
		return make_uniq<BoundReferenceExpression>(type, index);
	}
};

VirtualColumns::VirtualColumns(ClientContext &context, const EpochAggregate &aggregate, KernelPlan &plan)
	: context(context), aggregate(aggregate), dataset(aggregate.Dataset()), plan(plan) {}

uint32_t VirtualColumns::Slot(column_t column) {
	auto found = std::find(plan.read.begin(), plan.read.end(), column);
	if (found != plan.read.end()) {
		return found - plan.read.begin();
	}
	auto &type = dataset->types[column];
	auto &name = plan.texts.emplace_back(dataset->names[column]);
	BoundColumnRefExpression reference(name, type, ColumnBinding(0, column));
	auto &signature = plan.texts.emplace_back(Signature(reference, aggregate.settings));
	auto distinct = dataset->ColumnStatistics(column)->GetDistinctCount();
	plan.columns.push_back({KindOf(type), signature.c_str(), name.c_str(), distinct ? distinct : dataset->RowCount()});
	plan.read.push_back(column);
	return plan.read.size() - 1;
}

bool VirtualColumns::HasFewValues(const std::set<column_t> &columns) {
	double product = 1;
	for (auto column : columns) {
		auto slot = Slot(column);
		product *= plan.columns[slot].distinct;
	}
	return product <= FEW_COMBINATIONS;
}

bool VirtualColumns::ReadsText(const std::set<column_t> &columns) const {
	return std::any_of(columns.begin(), columns.end(),
	                   [&](column_t column) { return KindOf(dataset->types[column]) == LBX_VALUE_TEXT; });
}

bool VirtualColumns::ShareMemo(const Expression &a, const Expression &b) {
	auto columns = ColumnsOf(a);
	return columns == ColumnsOf(b) && !HasLookup(a) && !HasLookup(b) && !ReadsDerived(a) && !ReadsDerived(b) &&
	       HasFewValues(columns);
}

// A date is a small integer already.
unique_ptr<TimeFunction> VirtualColumns::TimeFunctionOf(const Expression &expression) const {
	auto columns = ColumnsOf(expression);
	bool is_of_time = columns.size() == 1 && TicksPerDay(dataset->types[*columns.begin()]) > 1 && !ColumnOf(expression);
	return is_of_time ? TimeFunction::Of(context, expression, *columns.begin(), aggregate.settings.IsUTC()) : nullptr;
}

bool VirtualColumns::IsOperand(const Expression &part, const Cut &cut) {
	if (StoredPathOf(part)) {
		return KindOf(part.return_type) != LBX_VALUE_OPAQUE;
	}
	if (cut.keeps_whole || KindOf(part.return_type) == LBX_VALUE_OPAQUE || ColumnOf(WithoutIntegerWidening(part))) {
		return false;
	}
	if (LookupOf(part) || IsClassCall(part)) {
		return true;
	}
	auto columns = ColumnsOf(part);
	if (cut.is_of_one_lookup || columns.size() != 1) {
		return false;
	}
	// A condition has other constants next time. It is worth a memo only to spare a larger expression its column.
	if (part.return_type == LogicalType::BOOLEAN && cut.columns.size() == 1) {
		return false;
	}
	// A numeric leaves its expression as text, which costs more than the calendar's work that a memo would spare.
	return HasLookup(part) || (ReadsText(columns) && !HasFewValues(cut.columns)) ||
	       (!IsOpen(part.return_type) && TimeFunctionOf(part));
}

void VirtualColumns::CutOperands(Bound &expression, Cut &cut, bool is_guarded) {
	if (auto column = ColumnOf(*expression)) {
		expression = cut.Reference({false, Slot(column->binding.column_index)}, column->return_type);
		return;
	}
	is_guarded |= expression->GetExpressionType() == ExpressionType::OPERATOR_TRY;
	ExpressionIterator::EnumerateChildren(*expression, [&, guards = Guards(*expression)](Bound &child) {
		if ((!is_guarded || StoredPathOf(*child) || !MayFail(*child, Trust::NOTHING)) && IsOperand(*child, cut)) {
			child = cut.Reference({true, Add(*child, Use::OPERAND, KindOf(child->return_type))}, child->return_type);
		} else {
			CutOperands(child, cut, is_guarded);
		}
		is_guarded |= guards;
	});
}

// The parts of one summand are read in turn for each block of rows, so the first computes them all.
void VirtualColumns::ShareSummand(KernelPlan::Computed &computed) {
	auto part = SummandPart::Of(*computed.expression);
	if (!part) {
		return;
	}
	auto value = std::move(computed.expression->Cast<BoundFunctionExpression>().children[0]);
	computed.expression = part->AllFields(std::move(value));
	computed.field = part->field;
	// Each part would have a memo of its own, and a large one misses the processor's cache.
	auto &operands = computed.operands;
	if (!computed.time && operands.size() == 1 && !operands[0].is_expression &&
	    plan.columns[operands[0].source].distinct > SUMMAND_MEMO_VALUES_MAX) {
		std::tie(computed.has_no_memo, computed.signature) = std::tuple(true, "");
	}
	auto is_same = [](auto &a, auto &b) { return a.is_expression == b.is_expression && a.source == b.source; };
	for (idx_t i = 0; i < plan.computed.size(); i++) {
		auto &other = plan.computed[i];
		if (other.field.IsValid() && FunctionName(*other.expression) == FunctionName(*computed.expression) &&
		    other.expression->Equals(*computed.expression) &&
		    std::equal(other.operands.begin(), other.operands.end(), computed.operands.begin(), computed.operands.end(),
		               is_same)) {
			other.expression = part->is_checked ? computed.expression->Copy() : std::move(other.expression);
			other.is_shared = computed.is_shared = true;
			computed.evaluated_by = i;
			return;
		}
	}
}

lbx_kernel_filter VirtualColumns::AddFilter(const Expression &condition) {
	lbx_kernel_filter filter{LBX_FILTER_EXPRESSION, Add(condition, Use::FILTER, LBX_VALUE_INTEGER)};
	if (auto signature = Signature(condition, aggregate.settings); !signature.empty() && !ReadsDerived(condition)) {
		auto &text = plan.texts.emplace_back(std::move(signature));
		filter.values =
			&plan.value_lists.emplace_back().emplace_back(lbx_kernel_value{uint64_t(text.c_str()), text.size()});
		filter.value_count = 1;
	}
	return filter;
}

uint32_t VirtualColumns::Add(const Expression &expression, Use use, lbx_value_kind kind) {
	auto signature = Signature(expression, aggregate.settings);
	auto name = (use == Use::FILTER ? "where " : "") + signature;
	if (auto known = by_signature.find(name); known != by_signature.end() && !signature.empty()) {
		auto &computed = plan.computed[known->second];
		computed.is_shared = true;
		computed.kind = kind == LBX_VALUE_OPAQUE ? computed.kind : kind;
		return known->second;
	}
	Cut cut{{expression.Copy(), kind}, ColumnsOf(expression)};
	auto &computed = cut.computed;
	computed.is_filter = use == Use::FILTER;
	computed.may_fail = MayFail(expression, Trust::NOTHING);
	computed.list_path = StoredPathOf(expression);
	computed.time = TimeFunctionOf(expression);
	// Arithmetic is cheaper than a memo by row, and a filter's rows are cached as a selection.
	bool is_condition = use == Use::FILTER || (expression.return_type == LogicalType::BOOLEAN && !LookupOf(expression));
	bool is_costly = computed.list_path || LookupOf(expression) || IsClassCall(expression) ||
	                 (cut.columns.size() == 1 && (HasLookup(expression) || ReadsText(cut.columns)));
	computed.is_transient = ReadsDerived(expression);
	bool is_kept = !computed.is_transient && (use == Use::KEY || (is_costly && !is_condition));
	computed.signature = is_kept ? signature : "";
	cut.keeps_whole = computed.time || (is_kept && cut.columns.size() == 1);
	cut.is_of_one_lookup = IsOfOneLookup(expression);
	if (computed.is_filter) {
		KeepTruthOnly(computed.expression);
	}
	DropRepeatedTests(computed.expression);
	CutOperands(computed.expression, cut, false);
	ShareSummand(computed);
	plan.computed.push_back(std::move(computed));
	return by_signature[name] = plan.computed.size() - 1;
}

} // namespace lbx
