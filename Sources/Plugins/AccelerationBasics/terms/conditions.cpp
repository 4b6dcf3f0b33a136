// Conditions that the kernels evaluate on encoded values: a column against constants, and whether it is NULL.
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"
#include "kernel_plan.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// One test of one column, or a combination of such, before its constants are stored in the plan.
struct ColumnTest {
	column_t column;
	lbx_filter_kind kind;
	bool is_negated = false;
	int64_t low = INT64_MIN, high = INT64_MAX;
	vector<Value> values;
	std::vector<ColumnTest> parts;
};
using Test = std::optional<ColumnTest>;

// The value of a constant that can be compared with the column by its bytes.
const Value *Comparable(const Expression &column, const Expression &constant) {
	auto value = ConstantOf(constant);
	bool fits = value && ColumnOf(column) && value->type() == column.return_type && EqualsByBytes(column.return_type);
	return fits && !value->IsNull() ? value : nullptr;
}

// A double's bits as an integer of the same order, in which NaN is the greatest.
int64_t SortKey(double value) {
	auto bits = std::isnan(value) ? 0x7FF8'0000'0000'0000 : Load<int64_t>(const_data_ptr_cast(&value));
	return bits ^ (bits >> 63 & INT64_MAX);
}

Test TestOfReal(const Expression &left, ExpressionType kind, const Value &constant) {
	// The kernels widen floats themselves.
	bool widens = left.GetExpressionClass() == ExpressionClass::BOUND_CAST && left.return_type == LogicalType::DOUBLE;
	auto column = ColumnOf(widens ? *left.Cast<BoundCastExpression>().child : left);
	if (!column || KindOf(column->return_type) != LBX_VALUE_REAL || constant.IsNull() ||
	    constant.type() != left.return_type) {
		return {};
	}
	auto value = constant.type() == LogicalType::FLOAT ? FloatValue::Get(constant) : DoubleValue::Get(constant);
	// The two zeros are equal, and have neighbouring keys.
	ColumnTest test{column->binding.column_index, LBX_FILTER_RANGE, false, SortKey(value == 0 ? -0.0 : value),
	                SortKey(value == 0 ? 0.0 : value)};
	test.is_negated = kind == ExpressionType::COMPARE_NOTEQUAL || kind == ExpressionType::COMPARE_GREATERTHAN ||
	                  kind == ExpressionType::COMPARE_LESSTHAN;
	if (kind == ExpressionType::COMPARE_GREATERTHAN || kind == ExpressionType::COMPARE_LESSTHANOREQUALTO) {
		test.low = INT64_MIN;
	} else if (kind == ExpressionType::COMPARE_LESSTHAN || kind == ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
		test.high = INT64_MAX;
	} else if (kind != ExpressionType::COMPARE_EQUAL && !test.is_negated) {
		return {};
	}
	return test;
}

Test TestOfComparison(const Expression &left, ExpressionType kind, const Expression &right) {
	if (ConstantOf(left) && !ConstantOf(right)) {
		return TestOfComparison(right, FlipComparisonExpression(kind), left);
	}
	if (ConstantOf(right) && KindOf(left.return_type) == LBX_VALUE_REAL) {
		return TestOfReal(left, kind, *ConstantOf(right));
	}
	auto value = Comparable(left, right);
	if (!value) {
		return {};
	}
	ColumnTest test{ColumnOf(left)->binding.column_index, LBX_FILTER_VALUES, kind == ExpressionType::COMPARE_NOTEQUAL};
	if (kind == ExpressionType::COMPARE_EQUAL || test.is_negated) {
		test.values.push_back(*value);
		return test;
	}
	if (KindOf(value->type()) != LBX_VALUE_INTEGER) {
		return {};
	}
	// x > c is NOT x <= c, which needs no arithmetic that could overflow.
	test.kind = LBX_FILTER_RANGE;
	test.is_negated = kind == ExpressionType::COMPARE_GREATERTHAN || kind == ExpressionType::COMPARE_LESSTHAN;
	if (kind == ExpressionType::COMPARE_GREATERTHAN || kind == ExpressionType::COMPARE_LESSTHANOREQUALTO) {
		test.high = IntegerOf(*value);
	} else if (kind == ExpressionType::COMPARE_LESSTHAN || kind == ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
		test.low = IntegerOf(*value);
	} else {
		return {};
	}
	return test;
}

Test TestOf(const Expression &condition, bool is_utc);

Test TestOfOperator(const BoundOperatorExpression &call, bool is_utc) {
	auto kind = call.GetExpressionType();
	if (kind == ExpressionType::OPERATOR_NOT) {
		auto test = TestOf(*call.children[0], is_utc);
		if (test) {
			test->is_negated = !test->is_negated;
		}
		return test;
	}
	auto column = call.children.empty() ? nullptr : ColumnOf(*call.children[0]);
	if (column && (kind == ExpressionType::OPERATOR_IS_NULL || kind == ExpressionType::OPERATOR_IS_NOT_NULL)) {
		return ColumnTest{column->binding.column_index, LBX_FILTER_NOT_NULL, kind == ExpressionType::OPERATOR_IS_NULL};
	}
	if (!column || (kind != ExpressionType::COMPARE_IN && kind != ExpressionType::COMPARE_NOT_IN)) {
		return {};
	}
	ColumnTest test{column->binding.column_index, LBX_FILTER_VALUES, kind == ExpressionType::COMPARE_NOT_IN};
	for (idx_t i = 1; i < call.children.size(); i++) {
		auto value = Comparable(*column, *call.children[i]);
		if (!value) {
			return {};
		}
		test.values.push_back(*value);
	}
	return test;
}

// a = 1 OR a = 2
Test TestOfAlternatives(const vector<Bound> &alternatives, bool is_utc) {
	Test all;
	for (auto &alternative : alternatives) {
		auto test = TestOf(*alternative, is_utc);
		if (!test || test->kind != LBX_FILTER_VALUES || test->is_negated || (all && all->column != test->column)) {
			return {};
		}
		if (all) {
			all->values.insert(all->values.end(), test->values.begin(), test->values.end());
		} else {
			all = std::move(test);
		}
	}
	return all;
}

Test TestOf(const Expression &condition, bool is_utc) {
	if (auto column = ColumnOf(condition)) {
		return ColumnTest{column->binding.column_index, LBX_FILTER_RANGE, true, 0, 0};
	}
	if (condition.GetExpressionClass() == ExpressionClass::BOUND_OPERATOR) {
		return TestOfOperator(condition.Cast<BoundOperatorExpression>(), is_utc);
	}
	if (auto list = LongListOf(condition)) {
		auto column = ColumnOf(*condition.Cast<BoundFunctionExpression>().children[0]);
		return column ? Test({column->binding.column_index, LBX_FILTER_VALUES, false, 0, 0, *list}) : Test();
	}
	if (condition.GetExpressionType() == ExpressionType::CONJUNCTION_OR) {
		return TestOfAlternatives(condition.Cast<BoundConjunctionExpression>().children, is_utc);
	}
	if (condition.GetExpressionClass() != ExpressionClass::BOUND_COMPARISON) {
		return {};
	}
	auto &comparison = condition.Cast<BoundComparisonExpression>();
	auto test = TestOfComparison(*comparison.left, comparison.GetExpressionType(), *comparison.right);
	lbx_time_range range;
	if (auto column = test ? optional_idx() : RangeOf(condition, is_utc, range); column.IsValid()) {
		return ColumnTest{column.GetIndex(), LBX_FILTER_RANGE, false, range.low, range.high};
	}
	return test;
}

bool CollectTests(const Expression &condition, bool is_utc, vector<Test> &tests);

// Any other OR. It takes NULL for false, so it cannot stand under NOT.
Test TestOfAny(const vector<Bound> &alternatives, bool is_utc) {
	ColumnTest any{0, LBX_FILTER_ANY};
	for (auto &alternative : alternatives) {
		vector<Test> tests;
		if (!CollectTests(*alternative, is_utc, tests)) {
			return {};
		}
		auto &all = any.parts.emplace_back(ColumnTest{0, LBX_FILTER_ALL});
		for (auto &test : tests) {
			all.parts.push_back(std::move(*test));
		}
	}
	return any;
}

bool CollectTests(const Expression &condition, bool is_utc, vector<Test> &tests) {
	if (condition.GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
		for (auto &child : condition.Cast<BoundConjunctionExpression>().children) {
			CollectTests(*child, is_utc, tests);
		}
	} else if (condition.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
		auto &between = condition.Cast<BoundBetweenExpression>();
		tests.push_back(TestOfComparison(*between.input, between.LowerComparisonType(), *between.lower));
		tests.push_back(TestOfComparison(*between.input, between.UpperComparisonType(), *between.upper));
	} else if (condition.GetExpressionType() == ExpressionType::COMPARE_NOT_DISTINCT_FROM) {
		// It differs from = only under NOT, and for a constant that is NULL.
		auto &comparison = condition.Cast<BoundComparisonExpression>();
		tests.push_back(TestOfComparison(*comparison.left, ExpressionType::COMPARE_EQUAL, *comparison.right));
	} else {
		auto &test = tests.emplace_back(TestOf(condition, is_utc));
		if (!test && condition.GetExpressionType() == ExpressionType::CONJUNCTION_OR) {
			test = TestOfAny(condition.Cast<BoundConjunctionExpression>().children, is_utc);
		}
	}
	return std::all_of(tests.begin(), tests.end(), [](auto &test) { return test.has_value(); });
}

lbx_kernel_value Stored(const Value &value, KernelPlan &plan) {
	switch (KindOf(value.type())) {
	case LBX_VALUE_TEXT: {
		auto &text = plan.texts.emplace_back(StringValue::Get(value));
		return {reinterpret_cast<uint64_t>(text.data()), text.size()};
	}
	case LBX_VALUE_WIDE: {
		auto wide = value.GetValueUnsafe<hugeint_t>();
		return {wide.lower, uint64_t(wide.upper)};
	}
	default:
		return {uint64_t(IntegerOf(value)), 0};
	}
}

lbx_kernel_filter Stored(const ColumnTest &test, const std::function<uint32_t(column_t)> &slot_of, KernelPlan &plan) {
	auto &values = plan.value_lists.emplace_back();
	for (auto &value : test.values) {
		values.push_back(Stored(value, plan));
	}
	auto &parts = plan.condition_lists.emplace_back();
	for (auto &part : test.parts) {
		parts.push_back(Stored(part, slot_of, plan));
	}
	return {test.kind,       parts.empty() ? slot_of(test.column) : 0,
	        test.is_negated, test.low,
	        test.high,       values.data(),
	        values.size(),   parts.data(),
	        parts.size()};
}

} // namespace

bool AddConditions(const Expression &condition, bool is_utc, const std::function<uint32_t(column_t)> &slot_of,
                   KernelPlan &plan, vector<lbx_kernel_filter> &filters) {
	vector<Test> tests;
	if (!CollectTests(condition, is_utc, tests)) {
		return false;
	}
	for (auto &test : tests) {
		filters.push_back(Stored(*test, slot_of, plan));
	}
	return true;
}

} // namespace lbx
