#include "expressions.hpp"
#include "SQL/DuckDBPostgres/dialect.hpp"
#include "../kernels/kernel_plan.hpp"

#include "duckdb/common/type_visitor.hpp"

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

static bool HasZone(const LogicalType &type) {
	return type.id() == LogicalTypeId::TIMESTAMP_TZ || type.id() == LogicalTypeId::TIME_TZ;
}

// Ranges of instants are texts to DuckDB, and are read and shown in the session's zone too.
static bool DependsOnZone(const LogicalType &type) {
	return HasZone(type) || (type.HasAlias() && StringUtil::Contains(type.GetAlias(), "tstz"));
}

// to_char takes a date for midnight in the session's zone, which only some templates show.
static bool ShowsZoneOfDate(const BoundFunctionExpression &call) {
	auto &arguments = call.children;
	return call.function.name == "to_char" && arguments.size() == 2 &&
	       arguments[0]->return_type.id() == LogicalTypeId::DATE &&
	       TemplateMicros(ConstantText(*arguments[1])) != Interval::MICROS_PER_DAY;
}

namespace {

struct SignatureWriter {
	string text;
	bool is_complete = true, uses_dialect = false, uses_zone = false;

	// Texts have their length in front, so ('ab', 'c') differs from ('a', 'bc'). Only ASCII is written, since Swift
	// takes some different Unicode strings for equal.
	void Word(const string &word) {
		text += std::to_string(word.size()) + ":";
		for (unsigned char byte : word) {
			if (byte == 0 || byte == '%' || byte > 127) {
				text += "%" + std::to_string(byte) + ";";
			} else {
				text += char(byte);
			}
		}
	}

	void Write(const Expression &expression) {
		text += "(" + std::to_string(int(expression.GetExpressionType())) + " ";
		Word(expression.return_type.ToString());
		uses_zone |= TypeVisitor::Contains(expression.return_type, DependsOnZone);
		switch (expression.GetExpressionClass()) {
		case ExpressionClass::BOUND_COLUMN_REF:
			Word(expression.GetAlias());
			break;
		case ExpressionClass::BOUND_CONSTANT:
			Word(ConstantOf(expression)->ToSQLString());
			break;
		case ExpressionClass::BOUND_FUNCTION: {
			auto &function = expression.Cast<BoundFunctionExpression>().function;
			Word(function.schema_name == "pg_catalog" ? "pg_catalog." + function.name : function.name);
			is_complete &= function.original_arguments.empty() && !function.HasBindLambdaCallback() &&
			               function.GetStability() == FunctionStability::CONSISTENT;
			uses_dialect = true;
			uses_zone |= ShowsZoneOfDate(expression.Cast<BoundFunctionExpression>());
			break;
		}
		case ExpressionClass::BOUND_CAST:
			text += expression.Cast<BoundCastExpression>().try_cast ? "try" : "";
			uses_dialect = true;
			break;
		case ExpressionClass::BOUND_BETWEEN:
			text += expression.Cast<BoundBetweenExpression>().lower_inclusive ? "[" : "]";
			text += expression.Cast<BoundBetweenExpression>().upper_inclusive ? "]" : "[";
			break;
		case ExpressionClass::BOUND_CASE:
		case ExpressionClass::BOUND_COMPARISON:
		case ExpressionClass::BOUND_CONJUNCTION:
		case ExpressionClass::BOUND_OPERATOR:
			break;
		default:
			is_complete = false;
		}
		ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { Write(child); });
		text += ")";
	}
};

} // namespace

string Signature(const Expression &expression, const ExpressionSettings &settings) {
	SignatureWriter writer;
	writer.Write(expression);
	if (writer.uses_dialect) {
		auto zone = writer.uses_zone ? settings.zone : "";
		writer.Word(ExpressionSettings{settings.is_postgres, settings.day_order, zone}.Text());
	}
	return writer.is_complete ? writer.text : "";
}

// The dialect wraps casts between text and time after binding, and these point to their connection. A lookup
// points to its dimension.
bool IsPortable(const Expression &expression) {
	bool is_portable = !LookupOf(expression);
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

} // namespace lbx
