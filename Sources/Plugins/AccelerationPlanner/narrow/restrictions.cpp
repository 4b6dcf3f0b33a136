#include "restrictions.hpp"

#include "Plugins/AccelerationBasics/plan/key_columns.hpp"

namespace lbx::narrow {
using namespace duckdb;

namespace {

using Type = ExpressionType;

// A longer list has become a join, or a call.
constexpr idx_t LISTED_VALUES_MAX = 4096;

bool ReadsNoRow(const Expression &value) {
	return value.IsScalar() && !value.HasSubquery();
}

// Whether the opposite cast gives each value back, whatever the settings.
bool IsReversible(const BoundCastExpression &cast) {
	using ID = LogicalTypeId;
	const LogicalType &from = cast.child->return_type, &to = cast.return_type;
	if (cast.try_cast || from.HasAlias() || to.HasAlias()) {
		return false;
	}
	switch (to.id()) {
	case ID::DECIMAL:
		return from.IsIntegral() ||
		       (from.id() == ID::DECIMAL && DecimalType::GetScale(from) <= DecimalType::GetScale(to));
	case ID::HUGEINT:
		return from.IsIntegral();
	case ID::TIMESTAMP:
		return from.id() == ID::DATE || from.id() == ID::TIMESTAMP_SEC || from.id() == ID::TIMESTAMP_MS;
	case ID::VARCHAR:
		return StringType::GetCollation(to).empty() &&
		       (from.IsIntegral() || from.id() == ID::UUID || from.id() == ID::ENUM);
	default:
		return false;
	}
}

bool AddTest(const Expression &key, Type comparison, vector<const Expression *> values, Restriction &tests) {
	auto fits = [&](const Expression *value) { return ReadsNoRow(*value) && value->return_type == key.return_type; };
	Test test{{}, comparison};
	if (!IsKeyComparison(comparison) || !std::all_of(values.begin(), values.end(), fits) || !test.MoveTo(key)) {
		return false;
	}
	// a = 1 OR a = 2 has one set.
	auto is_alike = [&](const Test &other) {
		return other.keys && std::tie(other.column, other.comparison) == std::tie(test.column, test.comparison) &&
		       other.keys->source->type == key.return_type && other.margin_days == 0 && test.margin_days == 0;
	};
	auto alike = std::find_if(tests.begin(), tests.end(), is_alike);
	if (alike == tests.end()) {
		test.keys = make_shared_ptr<Keys>(key.return_type, 0);
		alike = tests.insert(alike, std::move(test));
	}
	alike->keys->values.insert(alike->keys->values.end(), values.begin(), values.end());
	alike->keys->count += values.size();
	return true;
}

// True if each row that meets the condition passes one of the tests that were added.
bool AddTests(const Expression &condition, Restriction &tests) {
	if (auto column = ColumnOf(condition)) {
		tests.push_back({column->binding});
		return column->depth == 0;
	} else if (condition.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
		auto &sides = condition.Cast<BoundComparisonExpression>();
		auto kind = condition.GetExpressionType();
		return IsKeyComparison(kind) &&
		       (AddTest(*sides.left, kind, {sides.right.get()}, tests) ||
		        AddTest(*sides.right, FlipComparisonExpression(kind), {sides.left.get()}, tests));
	} else if (condition.GetExpressionType() == Type::COMPARE_IN) {
		auto &items = condition.Cast<BoundOperatorExpression>().children;
		vector<const Expression *> values;
		std::transform(items.begin() + 1, items.end(), std::back_inserter(values), [](auto &own) { return own.get(); });
		return values.size() <= LISTED_VALUES_MAX && AddTest(*items[0], Type::COMPARE_EQUAL, std::move(values), tests);
	} else if (condition.GetExpressionType() != Type::CONJUNCTION_OR) {
		return false;
	}
	auto &terms = condition.Cast<BoundConjunctionExpression>().children;
	return std::all_of(terms.begin(), terms.end(), [&](const Bound &term) { return AddTests(*term, tests); }) &&
	       std::all_of(tests.begin(), tests.end(), [](auto &test) { return test.IsEquality() && !test.margin_days; });
}

idx_t AddComparison(const Expression &left, Type comparison, const Expression &right, Need &need) {
	if (Restriction tests; AddTest(left, comparison, {&right}, tests)) {
		need.restrictions.push_back(std::move(tests));
		return 0;
	}
	need.comparisons.push_back({&left, &right, comparison});
	return 1;
}

} // namespace

bool IsKeyComparison(Type comparison) {
	return KeyTest{0, comparison}.IsEquality() ||
	       (comparison >= Type::COMPARE_LESSTHAN && comparison <= Type::COMPARE_GREATERTHANOREQUALTO);
}

bool Test::MoveTo(const Expression &value) {
	// The dialect's cast to text, where DuckDB's own has done the work.
	if (FunctionName(value) == "lbx_text" && !value.Cast<BoundFunctionExpression>().bind_info && IsEquality()) {
		auto &text = *value.Cast<BoundFunctionExpression>().children[0];
		return text.return_type == value.return_type && MoveTo(text);
	}
	auto cast =
		value.GetExpressionClass() == ExpressionClass::BOUND_CAST ? &value.Cast<BoundCastExpression>() : nullptr;
	if (cast && IsEquality() && margin_days == 0 && !is_packed && IsReversible(*cast)) {
		is_cast = true;
		return MoveTo(*cast->child);
	}
	auto &own = WithoutIntegerWidening(value);
	if (StringUtil::StartsWith(FunctionName(own), is_packed ? "__internal_compress_" : "__internal_decompress_")) {
		is_packed = !is_packed;
		return MoveTo(*own.Cast<BoundFunctionExpression>().children[0]);
	} else if (is_packed && !ColumnOf(value)) {
		return false;
	}
	auto read = ColumnOf(own) ? ColumnOf(own) : BucketedColumn(own, margin_days);
	if (read) {
		column = read->binding;
	}
	return read && read->depth == 0;
}

idx_t AddCondition(const Expression &condition, Need &need) {
	auto kind = condition.GetExpressionType();
	if (kind == Type::CONJUNCTION_AND) {
		auto &parts = condition.Cast<BoundConjunctionExpression>().children;
		return std::accumulate(parts.begin(), parts.end(), idx_t(0),
		                       [&](idx_t others, const Bound &part) { return others + AddCondition(*part, need); });
	} else if (condition.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
		auto &between = condition.Cast<BoundBetweenExpression>();
		return AddComparison(*between.input, between.LowerComparisonType(), *between.lower, need) +
		       AddComparison(*between.input, between.UpperComparisonType(), *between.upper, need);
	} else if (Restriction tests; AddTests(condition, tests)) {
		need.restrictions.push_back(std::move(tests));
		return 0;
	} else if (condition.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON && IsKeyComparison(kind)) {
		auto &sides = condition.Cast<BoundComparisonExpression>();
		need.comparisons.push_back({sides.left.get(), sides.right.get(), kind});
		// A join's estimate counts its equality.
		return !KeyTest{0, kind}.IsEquality() || ReadsNoRow(*sides.left) || ReadsNoRow(*sides.right);
	}
	return kind != Type::OPERATOR_IS_NOT_NULL;
}

Need BelowList(const Need &need, idx_t table, const vector<Bound> &list) {
	return Below(need, [&](Test &test) {
		return test.column.table_index == table && test.MoveTo(*list[test.column.column_index]);
	});
}

} // namespace lbx::narrow
