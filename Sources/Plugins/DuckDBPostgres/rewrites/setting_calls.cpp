// DuckDB evaluates all operands of an AND or OR whose value is wanted, and a subquery whether or not a row reaches it.
// A set_config() there would escape its condition:
//
//   member AND set_config(…) = '2'   ->  member AND CASE WHEN NOT member THEN NULL ELSE set_config(…) = '2' END
//   (SELECT set_config(…))           ->  set_config(…)
//
// Any other subquery with such a call is refused in a branch of CASE or COALESCE.
#include "setting_calls.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// Each visit returns whether it has met a call.
class SettingGuards {
public:
	bool Visit(QueryNode &node) {
		bool sets = false;
		if (node.type == QueryNodeType::SELECT_NODE) {
			filters.insert(node.Cast<SelectNode>().where_clause.get());
			filters.insert(node.Cast<SelectNode>().having.get());
		}
		ParsedExpressionIterator::EnumerateQueryNodeChildren(node, [&](Tree &child) { sets |= Visit(child, false); });
		return sets;
	}

private:
	static constexpr const char *SETTER = "lbx_set_config";

	bool Visit(Tree &expression, bool is_in_branch) {
		auto kind = expression->GetExpressionClass();
		if (kind == ExpressionClass::CONJUNCTION) {
			return VisitOperands(expression->Cast<ConjunctionExpression>(), is_in_branch);
		}
		bool sets = kind == ExpressionClass::SUBQUERY && !Inline(expression) &&
		            Visit(*expression->Cast<SubqueryExpression>().subquery->node);
		if (sets && is_in_branch) {
			throw NotImplementedException(
				"%s", "LBX-0002: set_config() in a subquery in a branch of CASE or COALESCE is not supported\n"
					  "Put the condition into the subquery's WHERE.");
		}
		bool branches =
			kind == ExpressionClass::CASE || expression->GetExpressionType() == ExpressionType::OPERATOR_COALESCE;
		ParsedExpressionIterator::EnumerateChildren(*expression, [&](Tree &child) {
			sets |= Visit(child, is_in_branch);
			is_in_branch |= branches;
		});
		return sets || CallOf(*expression, SETTER);
	}

	bool VisitOperands(ConjunctionExpression &conjunction, bool is_in_branch) {
		bool sets = false;
		vector<const_reference<ParsedExpression>> conditions;
		for (auto &operand : conjunction.children) {
			if (!Visit(operand, is_in_branch)) {
				conditions.push_back(*operand);
				continue;
			}
			sets = true;
			if (conditions.empty()) {
				continue;
			}
			auto guarded = make_uniq<CaseExpression>();
			for (const ParsedExpression &condition : conditions) {
				if (++copies > COPIES_MAX) {
					throw TooComplex();
				}
				Tree decides = condition.Copy();
				if (conjunction.GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
					if (filters.count(&conjunction)) {
						decides = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_COALESCE, std::move(decides),
						                                        make_uniq<ConstantExpression>(Value::BOOLEAN(false)));
					}
					decides = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_NOT, std::move(decides));
				}
				guarded->case_checks.push_back({std::move(decides), make_uniq<ConstantExpression>(Value())});
			}
			guarded->else_expr = std::move(operand);
			operand = std::move(guarded);
		}
		return sets;
	}

	static bool Inline(Tree &expression) {
		auto &subquery = expression->Cast<SubqueryExpression>();
		auto &query = *subquery.subquery->node;
		if (subquery.subquery_type != SubqueryType::SCALAR || query.type != QueryNodeType::SELECT_NODE) {
			return false;
		}
		auto &node = query.Cast<SelectNode>();
		bool is_bare = node.select_list.size() == 1 && node.from_table->type == TableReferenceType::EMPTY_FROM &&
		               !node.where_clause && !node.having && node.modifiers.empty() && node.cte_map.map.empty();
		if (!is_bare || !CallOf(*node.select_list[0], SETTER)) {
			return false;
		}
		Tree call = std::move(node.select_list[0]);
		call->SetAlias(expression->GetAlias());
		expression = std::move(call);
		return true;
	}

	static constexpr idx_t COPIES_MAX = 256;
	idx_t copies = 0;
	// WHERE and HAVING, whose conditions stop at NULL too.
	unordered_set<const ParsedExpression *> filters;
};

} // namespace

void GuardSettingCalls(QueryNode &node) {
	SettingGuards().Visit(node);
}

} // namespace lbx
