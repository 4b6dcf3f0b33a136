// An UNNEST of which a filter keeps the entries with one label gives each row at most once, if no list has that label
// twice (unique_labels.hpp). It is then a filter on the rows, and a path:
//
//   SELECT f.n FROM signals, unnest(facts) l(f) WHERE f.label = 'x'
//   SELECT lbx_entry(labels, 'x', facts).n FROM signals WHERE lbx_matches(labels, 'x') > 0
//
// with labels: [f.label FOR f IN facts]. Lists that are unnested side by side give their elements at that position.
#include "unique_labels.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Whether a filter on a column of this input could as well stand below the operator.
bool PassesFilter(LogicalOperator &op, idx_t side) {
	return op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_UNNEST ||
	       (JoinTypeOf(op) != JoinType::INVALID && KeepsRowsOf(op, side));
}

// The UNNEST whose column `value` is, or is a field of. `value` is rewritten to read that column itself.
LogicalPlan *UnnestOfValue(LogicalPlan &plan, Bound &value) {
	vector<idx_t> fields;
	auto column = ColumnOf(WithoutFields(*value, fields));
	if (!column || column->depth > 0) {
		return nullptr;
	}
	auto binding = column->binding;
	bool is_own = plan->GetTableIndex() == vector<idx_t>{binding.table_index};
	if (is_own && plan->type == Op::LOGICAL_PROJECTION) {
		ReplaceColumns(value, [&](auto &) { return plan->expressions[binding.column_index]->Copy(); });
		return UnnestOfValue(plan->children[0], value);
	}
	for (idx_t side = 0; !is_own && side < plan->children.size(); side++) {
		if (PassesFilter(*plan, side) && OutputTables(*plan->children[side]).count(binding.table_index)) {
			return UnnestOfValue(plan->children[side], value);
		}
	}
	return is_own && plan->type == Op::LOGICAL_UNNEST ? &plan : nullptr;
}

Expression &UnnestedList(const Bound &call) {
	return *call->Cast<BoundUnnestExpression>().child;
}

void ReplaceByEntries(RuleContext &context, LogicalPlan &unnest, const Expression &labels, const Value &label) {
	auto before = unnest->GetColumnBindings();
	auto rows = std::move(unnest->children[0]);
	auto columns = ColumnsOfPlan(*rows);
	for (auto &call : unnest->expressions) {
		auto arguments = Arguments(labels.Copy(), Literal(label), UnnestedList(call).Copy());
		columns.push_back(EngineCall(context.context, ENTRY_FUNCTION, std::move(arguments)));
	}
	auto matches = EngineCall(context.context, MATCHES_FUNCTION, Arguments(labels.Copy(), Literal(label)));
	PutAbove(rows, make_uniq<LogicalFilter>(IsPositive(std::move(matches))));
	PutAbove(rows, make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), std::move(columns)));
	unnest = std::move(rows);
	RenameColumns(*context.root, before, unnest->GetColumnBindings(), unnest.get());
	context.Applied();
}

// Returns whether the rows below the filter now all pass the condition.
bool PickEntries(RuleContext &context, LogicalOperator &filter, const Expression &condition) {
	auto test = LabelTestOf(condition);
	auto value = test ? test->first->Copy() : nullptr;
	auto unnest = test ? UnnestOfValue(filter.children[0], value) : nullptr;
	auto is_list = [](const Bound &call) { return UnnestedList(call).return_type.id() == LogicalTypeId::LIST; };
	if (!unnest || !std::all_of((*unnest)->expressions.begin(), (*unnest)->expressions.end(), is_list)) {
		return false;
	}
	Bound list;
	ReplaceColumns(value, [&](auto &column) -> Bound {
		list = UnnestedList((*unnest)->expressions[column.binding.column_index]).Copy();
		return make_uniq<BoundReferenceExpression>(column.return_type, 0);
	});
	auto labels = TransformElements(context.context, std::move(list), std::move(value));
	if (!IsUniqueLabel(context, *labels, test->second)) {
		return false;
	}
	ReplaceByEntries(context, *unnest, *labels, test->second);
	return true;
}

} // namespace

void PickLabelledEntries(RuleContext &context) {
	if (!Contains(*context.root, Op::LOGICAL_UNNEST) || ReadsShards(context)) {
		return;
	}
	EachPlace(context.root, [&](LogicalPlan &place) {
		auto &conditions = place->expressions;
		bool has_picked = false;
		for (idx_t i = conditions.size(); place->type == Op::LOGICAL_FILTER && i-- > 0;) {
			if (PickEntries(context, *place, *conditions[i])) {
				conditions.erase_at(i);
				has_picked = true;
			}
		}
		if (has_picked && conditions.empty()) {
			place = LogicalPlan(std::move(place->children[0]));
		}
	});
}

} // namespace lbx
