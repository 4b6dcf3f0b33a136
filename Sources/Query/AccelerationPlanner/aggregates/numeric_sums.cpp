// sum and avg of a numeric without a precision, which is text, as ordinary measures of integers (summands.hpp):
//
//   sum(amount)   =>   lbx_merge(sum(lbx_summand_digits(amount)), 1, max(lbx_summand_scale(amount)))
//
// The kernels keep both integers for each distinct text, as virtual columns. A value that they cannot hold, or a sum
// that overflows, fails the aggregate before it gives a row, and the statement runs again without acceleration.
#include "SQL/DuckDBPostgres/functions/numeric/summands.hpp"
#include "splitter.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The call goes into the branches of a CASE, where it reads one column and so serves every condition.
Bound SummandPart(ClientContext &context, const char *name, Bound value) {
	if (value->GetExpressionClass() == ExpressionClass::BOUND_CASE) {
		auto &choice = value->Cast<BoundCaseExpression>();
		for (auto &check : choice.case_checks) {
			check.then_expr = SummandPart(context, name, std::move(check.then_expr));
		}
		choice.else_expr = SummandPart(context, name, std::move(choice.else_expr));
		choice.return_type = choice.else_expr->return_type;
		return value;
	}
	bool is_constant = ConstantOf(*value);
	auto part = OwnCall(context, name, Arguments(std::move(value)));
	if (Value known; is_constant && ExpressionExecutor::TryEvaluateScalar(context, *part, known)) {
		return make_uniq<BoundConstantExpression>(std::move(known));
	}
	return part;
}

bool HasQuotient(const Expression &expression) {
	bool has_quotient = FunctionName(expression) == OPEN_PREFIX + "/";
	ExpressionIterator::EnumerateChildren(expression,
	                                      [&](const Expression &child) { has_quotient |= HasQuotient(child); });
	return has_quotient;
}

} // namespace

// An estimate, which spares most statements with long numbers a run that fails.
bool TermSplitter::SeemsSummable(const Expression &value) const {
	// Shards and holders have no sample here. Their failed run costs less than the rows that they would send instead.
	if (aggregate.is_declaration || dataset->sharding) {
		return true;
	}
	if (!IsOfDataset(value) || dataset->GroupCount() == 0 || dataset->IsAbsent(sample)) {
		return ColumnOf(value) || !HasQuotient(value);
	}
	Vector scales(INT4);
	auto count = EvaluateSample(SummandPart(context, SUMMAND_SCALE, value.Copy()), scales);
	for (idx_t row = 0; row < count; row++) {
		if (auto scale = scales.GetValue(row); !scale.IsNull() && IntegerValue::Get(scale) == SUMMAND_UNFIT) {
			return false;
		}
	}
	return true;
}

// `value` is NULL where the call's FILTER drops the row.
void TermSplitter::SplitNumericSum(Bound &call, Bound value, MergeOptions::Kind kind) {
	if (!SeemsSummable(*value)) {
		declined = "a numeric may have more than 18 digits before its point or 20 behind it";
		return;
	}
	MergeOptions options{kind, !IsOfDataset(*value), SUMMAND_PLACES};
	if (options.is_weighted) {
		Split(value);
	}
	auto digits = SummandPart(context, SUMMAND_DIGITS, value->Copy());
	// A final aggregate's groups are finished while the first are sent, so it must fail while it reads the rows.
	auto scale = SummandPart(context, aggregate.is_final ? SUMMAND_CHECKED_SCALE : SUMMAND_SCALE, value->Copy());
	Bound count = make_uniq<BoundConstantExpression>(Value::BIGINT(1));
	if (options.is_weighted) {
		count = Count(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
	} else {
		if (kind == MergeOptions::AVERAGE || aggregate.is_declaration) {
			// The kernels count a column by its NULLs, and evaluate an expression once for both measures.
			count = Count(ColumnOf(*value) ? std::move(value) : scale->Copy());
		}
		digits = Reference(aggregate.Add(LBX_SUM, std::move(digits)));
		scale = Reference(aggregate.Add(LBX_MAX, std::move(scale)));
	}
	call = MakeMerge(options, Arguments(std::move(digits), std::move(count), std::move(scale)), OpenType());
}

} // namespace lbx
