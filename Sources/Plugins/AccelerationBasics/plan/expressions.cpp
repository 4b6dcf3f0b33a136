#include "expressions.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/function/lambda_functions.hpp"

namespace lbx {
using namespace duckdb;

ScanBindData *ScanOf(LogicalOperator &op) {
	bool is_scan = op.type == LogicalOperatorType::LOGICAL_GET && op.Cast<LogicalGet>().function.name == "lbx_scan";
	return is_scan ? &op.Cast<LogicalGet>().bind_data->Cast<ScanBindData>() : nullptr;
}

const BoundColumnRefExpression *ColumnOf(const Expression &expression) {
	bool is_column = expression.GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF;
	return is_column ? &expression.Cast<BoundColumnRefExpression>() : nullptr;
}

const Value *ConstantOf(const Expression &expression) {
	bool is_constant = expression.GetExpressionClass() == ExpressionClass::BOUND_CONSTANT;
	return is_constant ? &expression.Cast<BoundConstantExpression>().value : nullptr;
}

const string &FunctionName(const Expression &expression) {
	static const string none;
	bool is_call = expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION;
	return is_call ? expression.Cast<BoundFunctionExpression>().function.name : none;
}

string ConstantText(const Expression &expression) {
	auto value = ConstantOf(expression);
	return value && !value->IsNull() && value->type().id() == LogicalTypeId::VARCHAR ? StringValue::Get(*value) : "";
}

const Expression *LambdaOf(const Expression &expression) {
	auto call = FunctionName(expression).empty() ? nullptr : &expression.Cast<BoundFunctionExpression>();
	bool has_lambda = call && call->function.HasBindLambdaCallback() && call->bind_info;
	return has_lambda ? call->bind_info->Cast<ListLambdaBindData>().lambda_expr.get() : nullptr;
}

void EachColumn(const Expression &expression, const std::function<void(const BoundColumnRefExpression &)> &visit) {
	if (auto column = ColumnOf(expression)) {
		return visit(*column);
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { EachColumn(child, visit); });
}

void ReplaceColumns(Bound &expression, const std::function<Bound(const BoundColumnRefExpression &)> &replace) {
	if (auto column = ColumnOf(*expression)) {
		if (auto other = replace(*column)) {
			expression = std::move(other);
		}
		return;
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { ReplaceColumns(child, replace); });
}

std::set<column_t> ColumnsOf(const Expression &expression) {
	std::set<column_t> columns;
	EachColumn(expression, [&](auto &column) { columns.insert(column.binding.column_index); });
	return columns;
}

void NameColumns(Bound &expression, const vector<string> &names) {
	ReplaceColumns(expression, [&](auto &column) -> Bound {
		auto &name = names[column.binding.column_index];
		return make_uniq<BoundColumnRefExpression>(name, column.return_type, column.binding);
	});
}

const Expression &WithoutIntegerWidening(const Expression &expression) {
	auto is_integer = [](const Expression &own) {
		return own.return_type.IsIntegral() && KindOf(own.return_type) == LBX_VALUE_INTEGER;
	};
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST || !is_integer(expression)) {
		return expression;
	}
	auto &child = *expression.Cast<BoundCastExpression>().child;
	auto size = [](const Expression &own) { return GetTypeIdSize(own.return_type.InternalType()); };
	return is_integer(child) && size(child) <= size(expression) ? WithoutIntegerWidening(child) : expression;
}

Bound AllOf(vector<Bound> conditions) {
	if (conditions.size() == 1) {
		return std::move(conditions[0]);
	}
	auto all = make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND);
	all->children = std::move(conditions);
	return std::move(all);
}

vector<Bound> ColumnsOfPlan(LogicalOperator &plan) {
	plan.ResolveOperatorTypes();
	vector<Bound> columns;
	for (auto binding : plan.GetColumnBindings()) {
		columns.push_back(make_uniq<BoundColumnRefExpression>(plan.types[columns.size()], binding));
	}
	return columns;
}

void RethrowUnlessOfValue(const std::exception &error) {
	static const std::set<ExceptionType> of_statement{ExceptionType::INTERRUPT, ExceptionType::OUT_OF_MEMORY,
	                                                  ExceptionType::BINDER, ExceptionType::INTERNAL,
	                                                  ExceptionType::FATAL};
	if (of_statement.count(ErrorData(error).Type())) {
		throw;
	}
}

ExpressionSettings ExpressionSettings::Of(ClientContext &context) {
	Value zone;
	context.TryGetCurrentSetting("TimeZone", zone);
	auto dialect = DialectState::Of(context);
	return {dialect->IsPostgres(context), int(dialect->order), zone.ToString()};
}

ExpressionSettings ExpressionSettings::Parse(const string &text) {
	return {text.at(0) == 'p', text.at(1) - '0', text.substr(2)};
}

string ExpressionSettings::Text() const {
	return (is_postgres ? "p" : "d") + std::to_string(day_order) + zone;
}

bool HasZone(const LogicalType &type) {
	return type.id() == LogicalTypeId::TIMESTAMP_TZ || type.id() == LogicalTypeId::TIME_TZ;
}

// The dialect wraps casts between text and time after binding, and these point to their connection. A lookup
// points to its dimension.
bool IsPortable(const Expression &expression) {
	bool is_portable =
		FunctionName(expression) != LOOKUP_FUNCTION && (!LambdaOf(expression) || IsPortable(*LambdaOf(expression)));
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		const LogicalType &from = expression.Cast<BoundCastExpression>().child->return_type,
						  &to = expression.return_type;
		auto is_time = [](const LogicalType &type) { return type.IsTemporal() || HasZone(type); };
		is_portable = !(TypeVisitor::Contains(from, LogicalTypeId::VARCHAR) && TypeVisitor::Contains(to, is_time)) &&
		              !(HasZone(from) && to.id() == LogicalTypeId::VARCHAR);
	}
	ExpressionIterator::EnumerateChildren(expression,
	                                      [&](const Expression &child) { is_portable &= IsPortable(child); });
	return is_portable;
}

// A list that stands for any length is padded with its last item.
static void DropPadding(vector<Bound> &operands) {
	while (operands.size() > 2 && ConstantOf(*operands.back()) && operands.back()->Equals(*operands.end()[-2])) {
		operands.pop_back();
	}
}

void Normalize(vector<Bound> &conditions) {
	LogicalFilter::SplitPredicates(conditions);
	for (idx_t i = 0; i < conditions.size(); i++) {
		if (conditions[i]->GetExpressionType() == ExpressionType::COMPARE_IN) {
			DropPadding(conditions[i]->Cast<BoundOperatorExpression>().children);
		} else if (conditions[i]->GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
			auto &between = conditions[i]->Cast<BoundBetweenExpression>();
			conditions.push_back(make_uniq<BoundComparisonExpression>(between.UpperComparisonType(),
			                                                          between.input->Copy(), std::move(between.upper)));
			conditions[i] = make_uniq<BoundComparisonExpression>(between.LowerComparisonType(),
			                                                     std::move(between.input), std::move(between.lower));
		}
		if (conditions[i]->GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
			if (auto &comparison = conditions[i]->Cast<BoundComparisonExpression>(); ConstantOf(*comparison.left)) {
				std::swap(comparison.left, comparison.right);
				comparison.SetExpressionTypeUnsafe(FlipComparisonExpression(comparison.GetExpressionType()));
			}
		}
	}
}

bool ComputesDecimal(const Expression &value) {
	auto type = value.return_type.id();
	auto kind = value.GetExpressionClass();
	bool computes = (type == LogicalTypeId::DECIMAL || type == LogicalTypeId::HUGEINT) &&
	                FunctionName(value) != LOOKUP_FUNCTION &&
	                (kind == ExpressionClass::BOUND_FUNCTION || kind == ExpressionClass::BOUND_CAST);
	ExpressionIterator::EnumerateChildren(value, [&](const Expression &child) { computes |= ComputesDecimal(child); });
	return computes && !value.IsFoldable();
}

bool IsOfCalendar(const Expression &expression) {
	return FunctionName(expression) == CALENDAR_FUNCTION;
}

} // namespace lbx
