#include "inspection.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t LINE_BYTES_MAX = 400;

// An alias would stand for the whole expression.
void ClearLabels(Expression &expression) {
	if (!ColumnOf(expression)) {
		expression.ClearAlias();
		ExpressionIterator::EnumerateChildren(expression, ClearLabels);
	}
}

string LineOf(LogicalOperator &op) {
	auto line = ScanOf(op) ? "SCAN " + ScanOf(op)->name : op.GetName();
	if (JoinTypeOf(op) != JoinType::INVALID) {
		line += " " + JoinTypeToString(JoinTypeOf(op));
	}
	for (auto table : op.GetTableIndex()) {
		line += " #" + std::to_string(table);
	}
	vector<Bound> shown;
	if (op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
		shown = ConditionsOf(op);
	} else {
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *own) { shown.push_back((*own)->Copy()); });
	}
	for (idx_t i = 0; i < shown.size(); i++) {
		ClearLabels(*shown[i]);
		line += (i == 0 ? ": " : ", ") + StringUtil::Replace(shown[i]->ToString(), "\n", " ");
	}
	auto end = LINE_BYTES_MAX;
	while (end < line.size() && (line[end] & 0xC0) == 0x80) {
		end++;
	}
	return end < line.size() ? line.substr(0, end) + "…" : line;
}

void AddLines(LogicalOperator &op, idx_t depth, string &text) {
	text += string(2 * depth, ' ') + LineOf(op) + "\n";
	for (auto &child : op.children) {
		AddLines(*child, depth + 1, text);
	}
}

hash_t HashOfConjuncts(const Expression &expression) {
	if (expression.GetExpressionType() != ExpressionType::CONJUNCTION_AND) {
		return expression.Hash();
	}
	hash_t sum = 0;
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &part) { sum += HashOfConjuncts(part); });
	return sum;
}

// `outer` are the columns of the queries around a correlated subquery.
void FindFault(LogicalOperator &op, const column_binding_map_t<LogicalType> &outer, string &fault) {
	auto given = outer;
	for (auto &child : op.children) {
		FindFault(*child, op.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN ? given : outer, fault);
		auto bindings = child->GetColumnBindings();
		for (idx_t i = 0; i < MinValue(bindings.size(), child->types.size()); i++) {
			given[bindings[i]] = child->types[i];
		}
	}
	EachColumnRead(op, [&](auto &column) {
		auto found = given.find(column.binding);
		if (found == given.end() || found->second != column.return_type) {
			fault = op.GetName() + " reads " + column.binding.ToString() + " as " + column.return_type.ToString() +
			        ", and its inputs have " + (found == given.end() ? "no such column" : found->second.ToString());
		}
	});
}

} // namespace

string PlanText(LogicalOperator &plan) {
	string text;
	AddLines(plan.type == LogicalOperatorType::LOGICAL_EXPLAIN ? *plan.children[0] : plan, 0, text);
	return text;
}

hash_t Fingerprint(LogicalOperator &plan) {
	hash_t hash = 0;
	EachOperator(plan, [&](LogicalOperator &op) {
		hash = MurmurHash64(hash + hash_t(op.type) * 256 + hash_t(JoinTypeOf(op)));
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *own) { hash += HashOfConjuncts(**own); });
	});
	return hash;
}

string FindBindingFault(LogicalOperator &plan) {
	string fault;
	plan.ResolveOperatorTypes();
	FindFault(plan, {}, fault);
	return fault;
}

} // namespace lbx
