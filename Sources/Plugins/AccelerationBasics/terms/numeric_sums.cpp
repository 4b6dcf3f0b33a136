// sum and avg of a numeric without a precision, which is text, as ordinary measures of integers (summands.hpp):
//
//   sum(amount)   =>   lbx_merge(sum(lbx_summand_digits(amount)), 1, max(lbx_summand_scale(amount)))
//
// Numbers with more than 20 places, such as products of quotients, take the long form, which adds one more sum. A value
// that the integers cannot hold, or a sum that overflows, fails the aggregate before it gives a row, and the statement
// runs again without acceleration.
#include "Plugins/DuckDBPostgres/functions/numeric/summands.hpp"
#include "splitter.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The call goes into the branches of a CASE, where it reads one column and so serves every condition.
Bound PartOf(ClientContext &context, SummandPart kind, Bound value) {
	if (value->GetExpressionClass() == ExpressionClass::BOUND_CASE) {
		auto &choice = value->Cast<BoundCaseExpression>();
		for (auto &check : choice.case_checks) {
			check.then_expr = PartOf(context, kind, std::move(check.then_expr));
		}
		choice.else_expr = PartOf(context, kind, std::move(choice.else_expr));
		choice.return_type = choice.else_expr->return_type;
		return value;
	}
	bool is_constant = ConstantOf(*value);
	auto part = OwnCall(context, kind.FunctionName(), Arguments(std::move(value)));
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
TermSplitter::SummandForm TermSplitter::FormOfSummands(const Expression &value) const {
	// Shards and holders have no sample here. Their failed run costs less than the rows that they would send instead.
	if (aggregate.is_declaration || dataset->sharding) {
		return SummandForm::SHORT;
	}
	// No rollup serves these, so nothing is lost by the form that holds more.
	if (!IsOfDataset(value) || !HasSample() || aggregate.derived_input.IsValid()) {
		return ColumnOf(value) || HasQuotient(value) ? SummandForm::LONG : SummandForm::SHORT;
	}
	Vector scales(INT4);
	auto count = EvaluateSample(PartOf(context, {SummandPart::SCALE, true}, value.Copy()), scales);
	auto form = count == 0 && HasQuotient(value) ? SummandForm::LONG : SummandForm::SHORT;
	for (idx_t row = 0; row < count; row++) {
		auto scale = scales.GetValue(row);
		if (!scale.IsNull() && IntegerValue::Get(scale) == SUMMAND_UNFIT) {
			return SummandForm::NONE;
		}
		if (!scale.IsNull() && IntegerValue::Get(scale) > SUMMAND_PLACES && IntegerValue::Get(scale) != SUMMAND_NAN) {
			form = SummandForm::LONG;
		}
	}
	return form;
}

// `value` is NULL where the call's FILTER drops the row.
void TermSplitter::SplitNumericSum(Bound &call, Bound value, MergeOptions::Kind kind) {
	auto form = FormOfSummands(*value);
	if (form == SummandForm::NONE) {
		declined = Obstacle::LONG_NUMERIC;
		return;
	}
	bool is_long = form == SummandForm::LONG;
	MergeOptions options{kind, !IsOfDataset(*value), SUMMAND_PLACES};
	if (options.is_weighted) {
		Split(value);
	}
	auto merged = [&](SummandPart part, lbx_role role) {
		auto own = PartOf(context, part, value->Copy());
		return options.is_weighted ? std::move(own) : Reference(aggregate.Add(role, std::move(own)));
	};
	// A final aggregate's groups are finished while the first are sent, so it must fail while it reads the rows.
	SummandPart scale{SummandPart::SCALE, is_long, aggregate.is_final};
	Bound count = make_uniq<BoundConstantExpression>(Value::BIGINT(1));
	if (options.is_weighted) {
		count = Count(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
	} else if (kind == MergeOptions::AVERAGE || aggregate.is_declaration) {
		// The kernels count a column by its NULLs, and evaluate an expression once for all its measures.
		count = Count(ColumnOf(*value) ? value->Copy() : PartOf(context, scale, value->Copy()));
	}
	auto arguments = Arguments(merged({SummandPart::DIGITS, is_long}, LBX_SUM), std::move(count));
	arguments.push_back(merged(scale, LBX_MAX));
	if (is_long) {
		arguments.push_back(merged({SummandPart::TAIL, true}, LBX_SUM));
	}
	call = MakeMerge(options, std::move(arguments), OpenType());
}

} // namespace lbx
