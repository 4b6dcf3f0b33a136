// Comparisons of an enumeration with a text: in PostgreSQL the text is one of the labels, and the labels' order is that of the type. The engine casts the
// enumeration instead and compares texts. Which types meet is known when a statement is bound, so its plan is changed before the engine optimises it; what
// the client casts to text itself stands in a call of lbx_text there, and stays a text.
//
// Datasets have PostgreSQL's enumerations too and are read in the engine's dialect. There only orders are changed, and a text that is no label is no error.
#include "../dialect.hpp"
#include "../functions/functions.hpp"

#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/bound_between_expression.hpp"
#include "duckdb/planner/expression/bound_cast_expression.hpp"
#include "duckdb/planner/expression/bound_comparison_expression.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"
#include "duckdb/planner/expression/bound_operator_expression.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

using Part = unique_ptr<Expression>;

// The enumeration that the engine has cast to a text; nullptr for everything else.
const LogicalType *LabelsOf(const Expression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST || expression.return_type.id() != LogicalTypeId::VARCHAR) {
		return nullptr;
	}
	auto &child = *expression.Cast<BoundCastExpression>().child;
	return child.return_type.id() == LogicalTypeId::ENUM ? &child.return_type : nullptr;
}

// Constants come in a cast to the text that they are.
Expression &WithoutTextCasts(Expression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST) {
		return expression;
	}
	auto &child = *expression.Cast<BoundCastExpression>().child;
	return child.return_type.InternalType() == PhysicalType::VARCHAR ? WithoutTextCasts(child) : expression;
}

bool IsWritten(Expression &expression) {
	auto &bare = WithoutTextCasts(expression);
	auto kind = bare.GetExpressionClass();
	return (kind == ExpressionClass::BOUND_CONSTANT || kind == ExpressionClass::BOUND_PARAMETER) && bare.return_type.InternalType() == PhysicalType::VARCHAR;
}

// A cast that the engine made has its operand's place in the statement. BETWEEN copies it, and the copy keeps that place while its operand has none.
void FindImplicitCasts(const Expression &expression, unordered_set<idx_t> &places) {
	auto place = expression.GetQueryLocation();
	if (LabelsOf(expression) && place.IsValid() && place == expression.Cast<BoundCastExpression>().child->GetQueryLocation()) {
		places.insert(place.GetIndex());
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { FindImplicitCasts(child, places); });
}

// In the engine's dialect: a cast that the client wrote, and a constant that is no label.
bool StaysText(Expression &part, const LogicalType &labels, const unordered_set<idx_t> &implicit) {
	if (LabelsOf(part)) {
		return part.GetQueryLocation().IsValid() && implicit.count(part.GetQueryLocation().GetIndex()) == 0;
	}
	auto &bare = WithoutTextCasts(part);
	if (bare.GetExpressionClass() != ExpressionClass::BOUND_CONSTANT) {
		return false;
	}
	auto &value = bare.Cast<BoundConstantExpression>().value;
	return value.IsNull() || EnumType::GetPos(labels, string_t(StringValue::Get(value))) < 0;
}

class LabelReader final : public LogicalOperatorVisitor {
public:
	LabelReader(ClientContext &context, bool is_postgres) : context(context), is_postgres(is_postgres) {}

	void VisitOperator(LogicalOperator &step) override {
		if (!is_postgres) {
			EnumerateExpressions(step, [&](Part *part) { FindImplicitCasts(**part, implicit); });
		}
		LogicalOperatorVisitor::VisitOperator(step);
	}

protected:
	Part VisitReplace(BoundComparisonExpression &comparison, Part *) override {
		auto type = comparison.GetExpressionType();
		if (is_postgres || (type >= ExpressionType::COMPARE_LESSTHAN && type <= ExpressionType::COMPARE_GREATERTHANOREQUALTO)) {
			Read({&comparison.left, &comparison.right});
		}
		return nullptr;
	}
	Part VisitReplace(BoundBetweenExpression &between, Part *) override {
		Read({&between.input, &between.lower, &between.upper});
		return nullptr;
	}
	Part VisitReplace(BoundOperatorExpression &list, Part *) override {
		auto type = list.GetExpressionType();
		if (is_postgres && (type == ExpressionType::COMPARE_IN || type == ExpressionType::COMPARE_NOT_IN)) {
			vector<Part *> parts;
			for (auto &child : list.children) {
				parts.push_back(&child);
			}
			Read(parts);
		}
		return nullptr;
	}

private:
	void Read(const vector<Part *> &parts) {
		const LogicalType *labels = nullptr;
		for (auto part : parts) {
			auto own = LabelsOf(**part);
			if (!own && !IsWritten(**part)) {
				return;
			}
			if (own && labels && *own != *labels) {
				return;
			}
			labels = own ? own : labels;
		}
		if (!labels) {
			return;
		}
		auto type = *labels;
		for (auto part : parts) {
			if (!is_postgres && StaysText(**part, type, implicit)) {
				return;
			}
		}
		for (auto part : parts) {
			*part = LabelsOf(**part) ? std::move((*part)->Cast<BoundCastExpression>().child) : Label(std::move(*part), type);
		}
	}

	Part Label(Part text, const LogicalType &type) {
		auto &bare = WithoutTextCasts(*text);
		if (bare.GetExpressionClass() != ExpressionClass::BOUND_CONSTANT) {
			return BoundCastExpression::AddCastToType(context, std::move(text), type);
		}
		auto &value = bare.Cast<BoundConstantExpression>().value;
		if (value.IsNull()) {
			return make_uniq<BoundConstantExpression>(Value(type));
		}
		auto label = StringValue::Get(value);
		auto place = EnumType::GetPos(type, string_t(label));
		if (place < 0) {
			Fail(failures::INVALID_VALUE, "22P02", "invalid input value for enum: \"" + label + "\"");
		}
		return make_uniq<BoundConstantExpression>(Value::ENUM(uint64_t(place), type));
	}

	ClientContext &context;
	const bool is_postgres;
	unordered_set<idx_t> implicit;
};

} // namespace

void CompareEnumLabels(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	LabelReader(input.context, DialectState::Of(input.context)->IsPostgres(input.context)).VisitOperator(*plan);
}

} // namespace lbx
