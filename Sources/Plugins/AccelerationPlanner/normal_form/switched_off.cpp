// What a known value switches off becomes NULL. Its subqueries are then unread, and unread.cpp drops them. DuckDB folds
// such conditions only after it has made joins of the subqueries, and those joins stay.
//
//   WHERE $2 IS NULL OR EXISTS (SELECT …)          CASE WHEN $3 THEN (SELECT …) END         with $2 NULL, $3 false
//   WHERE $2 IS NULL OR NULL                       CASE WHEN $3 THEN NULL END
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Types whose equality is the same before and after the dialect's passes.
bool IsSwitchType(const LogicalType &type) {
	using Id = LogicalTypeId;
	if (type.id() == Id::LIST) {
		return IsSwitchType(ListType::GetChildType(type));
	}
	return !type.HasAlias() && (type.IsIntegral() || type.id() == Id::BOOLEAN || type.id() == Id::VARCHAR ||
	                            type.id() == Id::UUID || type.id() == Id::SQLNULL);
}

bool IsConstantUnderCasts(const Expression &value) {
	return value.GetExpressionClass() == ExpressionClass::BOUND_CAST
	           ? IsConstantUnderCasts(*value.Cast<BoundCastExpression>().child)
	           : ConstantOf(value) != nullptr;
}

// Whether the expression has its final meaning already: the dialect's passes have not run yet.
bool IsSwitch(const Expression &expression) {
	auto kind = expression.GetExpressionType();
	if (kind == ExpressionType::OPERATOR_IS_NULL || kind == ExpressionType::OPERATOR_IS_NOT_NULL) {
		auto &operand = *expression.Cast<BoundOperatorExpression>().children[0];
		return IsConstantUnderCasts(operand) || IsSwitch(operand);
	}
	bool takes_text = expression.GetExpressionClass() == ExpressionClass::BOUND_CAST ||
	                  kind == ExpressionType::COMPARE_EQUAL || kind == ExpressionType::COMPARE_NOTEQUAL ||
	                  kind == ExpressionType::OPERATOR_COALESCE || FunctionName(expression) == "list_value" ||
	                  FunctionName(expression) == "lbx_text";
	bool is_switch = IsSwitchType(expression.return_type);
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &part) {
		is_switch = is_switch && (takes_text || part.return_type.id() != LogicalTypeId::VARCHAR) && IsSwitch(part);
	});
	return is_switch;
}

class SwitchedOffParts {
public:
	explicit SwitchedOffParts(RuleContext &context) : context(context) {}

	void Visit(Expression &expression) {
		ExpressionIterator::EnumerateChildren(expression, [&](Expression &part) { Visit(part); });
		if (expression.GetExpressionClass() == ExpressionClass::BOUND_CONJUNCTION) {
			VisitConjunction(expression.Cast<BoundConjunctionExpression>());
		} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_CASE) {
			VisitCase(expression.Cast<BoundCaseExpression>());
		} else if (expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE) {
			VisitCoalesce(expression.Cast<BoundOperatorExpression>().children);
		}
	}

private:
	std::optional<Value> Known(const Expression &expression) {
		Value value;
		bool is_known = expression.IsFoldable() && expression.IsConsistent() && IsSwitch(expression) &&
		                ExpressionExecutor::TryEvaluateScalar(context.context, expression, value);
		return is_known ? std::optional(std::move(value)) : std::nullopt;
	}

	static bool Is(const std::optional<Value> &known, bool wanted) {
		return known && !known->IsNull() && known->GetValue<bool>() == wanted;
	}

	void VisitConjunction(BoundConjunctionExpression &conjunction) {
		bool decisive = conjunction.GetExpressionType() == ExpressionType::CONJUNCTION_OR;
		auto &parts = conjunction.children;
		if (std::any_of(parts.begin(), parts.end(), [&](Bound &part) { return Is(Known(*part), decisive); })) {
			for (auto &part : parts) {
				Clear(part);
			}
		}
	}

	void VisitCase(BoundCaseExpression &choice) {
		bool is_decided = false;
		for (auto &check : choice.case_checks) {
			if (is_decided) {
				Clear(check.when_expr);
			}
			auto known = Known(*check.when_expr);
			if (is_decided || (known && !Is(known, true))) {
				Clear(check.then_expr);
			}
			is_decided |= Is(known, true);
		}
		if (is_decided) {
			Clear(choice.else_expr);
		}
	}

	void VisitCoalesce(vector<Bound> &values) {
		bool is_decided = false;
		for (auto &value : values) {
			if (is_decided) {
				Clear(value);
			} else if (auto known = Known(*value)) {
				is_decided = !known->IsNull();
			}
		}
	}

	// A known part reads no column, so it stays.
	void Clear(Bound &part) {
		if (AnyPart(*part, [](const Expression &own) { return ColumnOf(own) != nullptr; })) {
			part = make_uniq<BoundConstantExpression>(Value(part->return_type));
			context.Applied();
		}
	}

	RuleContext &context;
};

// The binder joins an uncorrelated subquery by a cross product, or for IN by a mark join.
bool MayJoinSubquery(LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN ||
	       op.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT || JoinTypeOf(op) == JoinType::MARK;
}

} // namespace

void ClearSwitchedOffParts(RuleContext &context) {
	if (AnyOperator(*context.root, MayJoinSubquery)) {
		SwitchedOffParts parts(context);
		EachExpression(*context.root, [&](Bound &expression) { parts.Visit(*expression); });
	}
}

} // namespace lbx
