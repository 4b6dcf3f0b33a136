// The kernels order integers, doubles and bytes. An interval, or a numeric without a precision, is none of these. So
// they get a surrogate that sorts as it does, and the value is made again from each group's result:
//
//   percentile_disc(0.9) … (ORDER BY extract(epoch FROM wait))   =>   that of a DECIMAL(18, 6), cast to numeric
//   percentile_disc(0.9) … (ORDER BY x / 60)                     =>   that of x, divided by 60
//   max(quotient)                                                =>   the greatest of its sort keys, with its text
//   max(closed_at - opened_at)                                    =>   that of its microseconds, as days and hours
#include "Plugins/DuckDBPostgres/functions/numeric/fixed_point.hpp"
#include "splitter.hpp"

namespace lbx {
using namespace duckdb;

// The scale of a stored numeric is a guess: that of the sample. A wrong one fails the aggregate (fixed_point.hpp).
std::optional<TermSplitter::Surrogate> TermSplitter::DecimalOf(const Expression &numeric, bool may_guess) const {
	auto scale = KnownScale(numeric, [&](const Expression &input) -> std::optional<int> {
		if (!may_guess || !HasSample() || !(ColumnOf(input) || LookupOf(input))) {
			return std::nullopt;
		}
		Vector scales(INT4);
		auto count = EvaluateSample(OwnCall(context, "lbx_open_scale", Arguments(input.Copy())), scales);
		for (idx_t row = 0; row < count; row++) {
			if (auto own = scales.GetValue(row); !own.IsNull()) {
				return IntegerValue::Get(own);
			}
		}
		return std::nullopt;
	});
	if (!scale) {
		return std::nullopt;
	}
	auto decimal = AsFixedPoint(context, numeric.Copy(), *scale);
	if (Vector tried(decimal->return_type); HasSample() && EvaluateSample(decimal->Copy(), tried) == 0) {
		return std::nullopt;
	}
	return Surrogate{std::move(decimal),
	                 [this](Bound result) { return CastTo(context, std::move(result), OpenType()); }};
}

// Only PostgreSQL's difference of two instants ignores the zone's calendar.
static bool IsElapsedTime(const Expression &value) {
	if (FunctionName(value) != "-" || value.return_type != LogicalType::INTERVAL) {
		return false;
	}
	auto &call = value.Cast<BoundFunctionExpression>();
	auto type = call.children[0]->return_type.id();
	return type == LogicalTypeId::TIMESTAMP ||
	       (type == LogicalTypeId::TIMESTAMP_TZ && call.function.schema_name == "pg_catalog");
}

// Of other intervals the form is a guess: that of the sample. A wrong one fails the aggregate.
std::optional<TermSplitter::Surrogate> TermSplitter::SpanOf(const Expression &interval, bool has_days) const {
	Bound form = make_uniq<BoundConstantExpression>(Value::BOOLEAN(has_days));
	auto span = OwnCall(context, "lbx_interval_span", Arguments(interval.Copy(), std::move(form)));
	Vector tried(span->return_type);
	bool fits = IsElapsedTime(interval) ? has_days : HasSample() && EvaluateSample(span->Copy(), tried) > 0;
	return fits ? std::optional(Surrogate{std::move(span), [](Bound result) { return result; }}) : std::nullopt;
}

// For min and max. A numeric with few values is grouped by instead, and so is one that other operators must compute.
std::optional<TermSplitter::Surrogate> TermSplitter::OrderedSurrogate(const Expression &value) const {
	if (!(IsOpen(value.return_type) || IsElapsedTime(value)) || dataset->sharding || aggregate.is_computed_elsewhere ||
	    aggregate.is_declaration || is_null_filled || !(splits_exactly || IsOpaque(value, false))) {
		return std::nullopt;
	}
	if (IsElapsedTime(value)) {
		return Surrogate{std::move(SpanOf(value, true)->value), [this](Bound result) {
							 return OwnCall(context, "lbx_interval_of_span", Arguments(std::move(result)));
						 }};
	}
	if (auto decimal = DecimalOf(value, false)) {
		return decimal;
	}
	return Surrogate{OwnCall(context, "lbx_ranked", Arguments(value.Copy())),
	                 [this](Bound result) { return OwnCall(context, "lbx_unranked", Arguments(std::move(result))); }};
}

// The dialect gives percentile_disc the ranked form of a numeric (open_keys.cpp), and expects that back.
std::optional<TermSplitter::Surrogate> TermSplitter::QuantileSurrogate(const BoundAggregateExpression &call) const {
	if (call.function.name != "quantile_disc" || dataset->sharding || !IsCallOf(*call.children[0], OPEN_KEY)) {
		return std::nullopt;
	}
	auto &ranked = *call.children[0]->Cast<BoundFunctionExpression>().children[0];
	if (ranked.GetExpressionClass() != ExpressionClass::BOUND_CAST) {
		return std::nullopt;
	}
	// A quotient's scale varies, but a positive divisor keeps the order.
	const Expression *numeric = ranked.Cast<BoundCastExpression>().child.get();
	vector<shared_ptr<Expression>> quotients;
	while (FunctionName(*numeric) == OPEN_PREFIX + "/") {
		auto &sides = numeric->Cast<BoundFunctionExpression>().children;
		auto divisor = ConstantOf(*sides[1]);
		if (SmallNumeric number;
		    !divisor || divisor->IsNull() || !number.Read(StringValue::Get(*divisor)) || number.digits <= 0) {
			return std::nullopt;
		}
		quotients.insert(quotients.begin(), numeric->Copy());
		numeric = sides[0].get();
	}
	auto decimal = IsOpen(numeric->return_type) ? DecimalOf(*numeric, true) : std::nullopt;
	if (decimal) {
		decimal->restore = [this, quotients, to_numeric = decimal->restore](Bound result) {
			result = to_numeric(std::move(result));
			for (auto &quotient : quotients) {
				auto dividend = std::exchange(result, quotient->Copy());
				result->Cast<BoundFunctionExpression>().children[0] = std::move(dividend);
			}
			return OwnCall(context, "lbx_ranked", Arguments(std::move(result)));
		};
	}
	return decimal;
}

std::pair<vector<Statistic>, std::optional<TermSplitter::Surrogate>>
TermSplitter::StatisticsOf(const BoundAggregateExpression &call) const {
	if (auto quantile = dataset->sharding ? std::nullopt : ReadIntervalQuantile(call)) {
		for (bool has_days : {true, false}) {
			if (auto span = SpanOf(*call.children[0], has_days)) {
				Statistic statistic{Statistic::QUANTILE, call.function.name, call.return_type, true, *quantile};
				statistic.has_days = has_days;
				return {vector<Statistic>{statistic}, std::move(span)};
			}
		}
	}
	auto surrogate = QuantileSurrogate(call);
	if (!surrogate) {
		return {Statistic::Of(*dataset, call), std::nullopt};
	}
	// It is only looked at, and never runs.
	auto copy = call.Copy();
	auto &type = surrogate->value->return_type;
	copy->return_type = call.return_type.id() == LogicalTypeId::LIST ? LogicalType::LIST(type) : type;
	copy->Cast<BoundAggregateExpression>().children[0] = surrogate->value->Copy();
	return {Statistic::Of(*dataset, copy->Cast<BoundAggregateExpression>()), std::move(surrogate)};
}

} // namespace lbx
