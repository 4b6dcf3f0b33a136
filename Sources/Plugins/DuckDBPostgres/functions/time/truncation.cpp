// date_trunc. The engine's own is taken where it agrees; PostgreSQL's centuries and millennia begin with a year 1, and a date becomes a timestamp
// with time zone.
#include "../binding.hpp"
#include "../../dialect.hpp"
#include "../rows.hpp"
#include "local_clock.hpp"
#include "time_buckets.hpp"

#include "duckdb/common/types/date.hpp"
#include "duckdb/common/types/timestamp.hpp"
#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/optimizer/optimizer.hpp"

namespace lbx {

using namespace duckdb;

static int64_t YearsOf(const string &field) {
	static const std::map<string, int64_t> years = {{"decade", 10},    {"decades", 10},    {"dec", 10},     {"decs", 10},      {"century", 100},    {"centuries", 100},
	                                                {"c", 100},        {"cent", 100},      {"millennium", 1000}, {"millennia", 1000}, {"mil", 1000},  {"mils", 1000}};
	auto known = years.find(StringUtil::Lower(field));
	return known == years.end() ? 0 : known->second;
}

// The first year of a decade is divisible by ten, that of a century one more than by a hundred. There is no year 0 between.
int32_t FirstYear(int32_t year, int64_t years) {
	auto shift = years == 10 ? 0 : 1;
	auto distance = static_cast<int64_t>(year) - shift;
	auto rest = distance % years;
	return static_cast<int32_t>(distance - rest - (rest < 0 ? years : 0) + shift);
}

static timestamp_t Truncated(const Row &row) {
	auto value = row.Get<timestamp_t>(1);
	auto years = YearsOf(row.Copy(0));
	if (years == 0 || !Timestamp::IsFinite(value)) {
		return value;
	}
	auto year = Date::ExtractYear(Timestamp::GetDate(value));
	return Timestamp::FromDatetime(Date::FromDate(FirstYear(year, years), 1, 1), dtime_t(0));
}

// What lies in whole days needs no zone to be found.
static bool IsOfDays(const string &field) {
	static const std::set<string> days = {"day",  "days",    "d",   "week", "weeks", "w", "month", "months", "mon",
	                                      "mons", "quarter", "qtr", "year", "years", "y", "yr",    "yrs"};
	return days.count(StringUtil::Lower(field)) > 0;
}

static Bound BindTruncation(FunctionBindExpressionInput &input) {
	if (input.bind_data) { // ZonedTruncation computes it.
		return nullptr;
	}
	auto &context = input.context;
	auto &children = input.children;
	auto type = children[1]->return_type;
	auto field = KnownText(context, *children[0]);
	bool is_date = type.id() == LogicalTypeId::DATE;
	if (field && YearsOf(*field) == 0) {
		if (is_date && !IsOfDays(*field)) {
			children[1] = CastTo(context, std::move(children[1]), LogicalType::TIMESTAMP_TZ);
		}
		auto truncated = EngineCall(context, "date_trunc", std::move(children));
		return is_date ? CastTo(context, std::move(truncated), LogicalType::TIMESTAMP_TZ) : std::move(truncated);
	}
	auto result = is_date ? LogicalType(LogicalType::TIMESTAMP_TZ) : type;
	auto local = CastTo(context, std::move(children[1]), LogicalType::TIMESTAMP);
	if (!field) { // both ways: one of them changes nothing
		local = EngineCall(context, "date_trunc", Arguments(children[0]->Copy(), std::move(local)));
	}
	return CastTo(context, OwnCall(context, "lbx_first_year", Arguments(std::move(children[0]), std::move(local))), result);
}

namespace {

// The optimizer turns date_trunc('day', t) = c and t::date = c into bounds of t, which scans can use. It is wrong where c is infinite, and where c is no
// beginning of a day: there it answers false also for a t that is NULL. Such comparisons are hidden from it.
class TruncatedComparisons final : public LogicalOperatorVisitor {
public:
	explicit TruncatedComparisons(ClientContext &context) : context(context) {}

	void VisitExpression(Bound *expression) override {
		VisitExpressionChildren(**expression);
		if ((*expression)->GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
			Hide((*expression)->Cast<BoundComparisonExpression>());
		}
	}

	void Hide(BoundComparisonExpression &comparison) {
		auto kind = comparison.GetExpressionType();
		bool is_equality = kind == ExpressionType::COMPARE_EQUAL || kind == ExpressionType::COMPARE_NOTEQUAL;
		for (auto [side, other] : {std::pair(&comparison.left, &comparison.right), std::pair(&comparison.right, &comparison.left)}) {
			if (Misleads(**side, **other, is_equality) && DialectState::Of(context)->IsPostgres(context)) {
				auto hidden = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_COALESCE, (*side)->return_type);
				hidden->children.push_back((*side)->Copy());
				hidden->children.push_back(std::move(*side));
				*side = std::move(hidden);
			}
		}
	}

private:
	// The optimizer computes its bounds with the engine's function, which merges the hours that share a name and
	// begins centuries a year early.
	bool DiffersFromEngine(BoundFunctionExpression &call) {
		auto zone = dynamic_cast<BoundZone *>(call.bind_info.get());
		auto field = zone ? KnownText(context, *call.children[0]) : std::nullopt;
		return field && (YearsOf(*field) > 0 || (zone->name != "UTC" && ClockUnit(*field) != 0));
	}

	bool Misleads(Expression &side, Expression &other, bool is_equality) {
		auto type = side.return_type.id();
		bool is_moment = type == LogicalTypeId::DATE || type == LogicalTypeId::TIMESTAMP || type == LogicalTypeId::TIMESTAMP_TZ;
		bool is_cast = side.GetExpressionClass() == ExpressionClass::BOUND_CAST;
		// Whatever the constant is: some texts can be read only after a later pass.
		if (IsCallOf(side, "date_trunc") && other.IsFoldable() && !side.IsVolatile() && !side.HasSubquery() &&
		    DiffersFromEngine(side.Cast<BoundFunctionExpression>())) {
			return true;
		}
		if (!is_moment || !(is_cast || IsCallOf(side, "date_trunc")) || side.IsVolatile() || side.HasSubquery() ||
		    !other.IsFoldable()) {
			return false;
		}
		Value constant;
		if (!ExpressionExecutor::TryEvaluateScalar(context, other, constant)) {
			// A later pass may read it, and it need not be the beginning of a day.
			return !is_cast && is_equality;
		}
		if (constant.IsNull()) {
			return false;
		}
		if (!(type == LogicalTypeId::DATE ? Date::IsFinite(constant.GetValueUnsafe<date_t>()) : Timestamp::IsFinite(constant.GetValueUnsafe<timestamp_t>()))) {
			return true;
		}
		if (is_cast || !is_equality) {
			return false;
		}
		auto trial = side.Copy();
		auto &moment = trial->Cast<BoundFunctionExpression>().children[1];
		moment = CastTo(context, other.Copy(), moment->return_type);
		Value truncated;
		return !trial->IsFoldable() || !ExpressionExecutor::TryEvaluateScalar(context, *trial, truncated) || truncated.IsNull() || truncated != constant;
	}

	ClientContext &context;
};

// Rules of the planner, and the rewriter's own, bring truncations and constants together after the pass has run.
struct TruncationGuard final : Rule {
	explicit TruncationGuard(ExpressionRewriter &rewriter) : Rule(rewriter) {
		root = make_uniq<ExpressionMatcher>(ExpressionClass::BOUND_COMPARISON);
	}

	Bound Apply(LogicalOperator &, vector<reference<Expression>> &matched, bool &, bool) override {
		TruncatedComparisons(GetContext()).Hide(matched[0].get().Cast<BoundComparisonExpression>());
		return nullptr;
	}
};

} // namespace

void GuardTruncations(Optimizer &optimizer) {
	auto &rules = optimizer.rewriter.rules;
	if (!dynamic_cast<TruncationGuard *>(rules[0].get())) {
		rules.insert(rules.begin(), make_uniq<TruncationGuard>(optimizer.rewriter));
	}
}

void RewriteTruncatedComparisons(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	TruncatedComparisons(input.context).VisitOperator(*plan);
}

void AddTruncation(ClientContext &context, Functions &functions) {
	functions.Add(Each("lbx_first_year", {TEXT, LogicalType::TIMESTAMP}, LogicalType::TIMESTAMP, Truncated));
	for (auto &type : {LogicalType(LogicalType::DATE), LogicalType(LogicalType::TIMESTAMP), LogicalType(LogicalType::TIMESTAMP_TZ)}) {
		bool is_date = type.id() == LogicalTypeId::DATE;
		ScalarFunction truncation("date_trunc", {TEXT, type}, is_date ? LogicalType(LogicalType::TIMESTAMP_TZ) : type, nullptr);
		if (type.id() == LogicalTypeId::TIMESTAMP_TZ) {
			truncation = ZonedTruncation(false);
		}
		truncation.SetBindExpressionCallback(BindTruncation);
		functions.Replace(truncation);
	}
	// A time of day is the interval since midnight.
	ScalarFunction clock("date_trunc", {TEXT, LogicalType::TIME}, LogicalType::INTERVAL, nullptr);
	clock.SetBindExpressionCallback([](FunctionBindExpressionInput &input) {
		input.children[1] = CastTo(input.context, std::move(input.children[1]), LogicalType::INTERVAL);
		return EngineCall(input.context, "date_trunc", std::move(input.children));
	});
	functions.Add(clock);
	// In the zone that the third argument names.
	auto zoned = ZonedTruncation(true);
	zoned.SetBindExpressionCallback([](FunctionBindExpressionInput &input) -> Bound {
		if (input.bind_data) {
			return nullptr;
		}
		auto &children = input.children;
		auto zone = OwnCall(input.context, "lbx_zone", Arguments(std::move(children[2])));
		auto local = EngineCall(input.context, "timezone", Arguments(zone->Copy(), std::move(children[1])));
		auto truncated = OwnCall(input.context, "date_trunc", Arguments(std::move(children[0]), std::move(local)));
		return EngineCall(input.context, "timezone", Arguments(std::move(zone), std::move(truncated)));
	});
	functions.Add(zoned);
}

} // namespace lbx
