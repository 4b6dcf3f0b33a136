// A subquery over the elements of a row's own list becomes an expression of that row:
//
//   (SELECT f.n FROM unnest(facts) l(f) WHERE f.label = 'x')
//   lbx_single(lbx_matches(labels, 'x'), lbx_entry(labels, 'x', facts).n)   with labels: [f.label FOR f IN facts]
//
//   EXISTS (SELECT 1 FROM unnest(facts) l(f) WHERE f.n > 2)
//   coalesce(lbx_matches([f.n > 2 FOR f IN facts], true) > 0, false)
//
//   (SELECT sum(g.price) FROM unnest(goods) l(g) WHERE g.pieces > 1)
//   list_aggregate([CASE WHEN g.pieces > 1 THEN g.price END FOR g IN goods], 'sum')
//
// With LIMIT 1 the first match is taken. Where no list has the label twice (unique_labels.hpp), the subquery reads that
// one entry, whatever else it tests. A LATERAL that gives each row at most once becomes one such expression for each
// of its columns. nested_paths.cpp then reads the lists of labels and fields from the scan.
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "unique_labels.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// The dialect's passes do not look into a lambda. They leave the meaning of operations on these types as it is.
bool HasPlainType(const Expression &value) {
	auto &type = value.return_type;
	return !type.HasAlias() &&
	       (type.IsNumeric() || type.id() == LogicalTypeId::BOOLEAN || type.id() == LogicalTypeId::SQLNULL ||
	        (type.id() == LogicalTypeId::VARCHAR && EqualsByBytes(type)));
}

bool SuitsLambda(const Expression &expression) {
	auto needs_dialect = [](const Expression &part) {
		bool is_read = ColumnOf(part) || ExtractedField(part).IsValid(), suits = HasPlainType(part);
		ExpressionIterator::EnumerateChildren(part, [&](const Expression &child) { suits &= HasPlainType(child); });
		return !is_read && !suits;
	};
	return HasPlainType(expression) && !expression.HasParameter() && expression.IsConsistent() &&
	       !AnyPart(expression, needs_dialect);
}

Bound Choose(Bound condition, Bound value, Value otherwise) {
	return make_uniq<BoundCaseExpression>(std::move(condition), std::move(value), Literal(std::move(otherwise)));
}

class ListSubquery {
public:
	ListSubquery(RuleContext &rules, LogicalDependentJoin &join) : rules(rules), context(rules.context), join(join) {}

	// Null if the subquery has another form.
	Bound AsExpression() {
		auto &subquery = *join.children[1];
		if (!Read(subquery) || !list || !ReadsOnlyOwnRow(join)) {
			return nullptr;
		}
		auto columns = ColumnsOfPlan(subquery);
		auto value = Inlined(*columns.back());
		if (parts_left < 0) {
			return nullptr;
		}
		switch (join.subquery_type) {
		case SubqueryType::SCALAR:
			return stage == TOTAL ? std::move(value) : Scalar(std::move(value));
		case SubqueryType::EXISTS:
			return stage == TOTAL ? nullptr : OrElse(HasMatch(), Value::BOOLEAN(false));
		default:
			return stage == ELEMENTS && columns.size() == 1 ? Quantified(std::move(value)) : nullptr;
		}
	}

	// Of a LATERAL that neither drops nor repeats an outer row. Otherwise none.
	vector<Bound> AsColumns() {
		auto &subquery = *join.children[1];
		if (!join.conditions.empty() || !join.arbitrary_expressions.empty() || !Read(subquery) || !list ||
		    !ReadsOnlyOwnRow(join)) {
			return {};
		}
		if (stage != TOTAL && (join.join_type != JoinType::LEFT || (stage != FIRST && !UniqueEntry()))) {
			return {};
		}
		auto columns = ColumnsOfPlan(subquery);
		for (auto &column : columns) {
			column = stage == TOTAL ? Inlined(*column) : Scalar(Inlined(*column));
		}
		return parts_left < 0 ? vector<Bound>() : std::move(columns);
	}

private:
	// The only entry that can pass the conditions.
	struct Entry {
		Bound value;
		// Whether the list has it; and the other conditions, over it.
		Bound is_present;
		vector<Bound> conditions;
		// Those can neither fail nor hold without it.
		bool are_strict = true;

		Bound Passes() {
			if (conditions.empty() || !are_strict) {
				conditions.insert(conditions.begin(), std::move(is_present));
			}
			while (!are_strict && conditions.size() > 1) {
				auto last = std::move(conditions.back());
				conditions.pop_back();
				conditions.back() = Choose(std::move(conditions.back()), std::move(last), Value::BOOLEAN(false));
			}
			return AllOf(std::move(conditions));
		}
	};

	// From the bottom up. Afterwards each column is an expression of the outer row and of `element`.
	bool Read(LogicalOperator &op) {
		if (op.children.size() != 1 || !Read(*op.children[0])) {
			return op.type == Op::LOGICAL_DUMMY_SCAN;
		}
		switch (op.type) {
		case Op::LOGICAL_PROJECTION:
			for (idx_t i = 0; i < op.expressions.size(); i++) {
				values[{op.GetTableIndex()[0], i}] = Inlined(*op.expressions[i]);
			}
			return true;
		case Op::LOGICAL_GET:
			return IsUnnestFunction(op) && !op.Cast<LogicalGet>().ordinality_idx.IsValid() &&
			       ReadList(op, *op.children[0]->expressions[0]);
		case Op::LOGICAL_UNNEST:
			return op.expressions.size() == 1 && ReadList(op, *op.expressions[0]->Cast<BoundUnnestExpression>().child);
		case Op::LOGICAL_FILTER:
			return stage == ELEMENTS &&
			       std::all_of(op.expressions.begin(), op.expressions.end(),
			                   [&](const Bound &own) { return SuitsLambda(*conditions.emplace_back(Inlined(*own))); });
		case Op::LOGICAL_LIMIT: {
			auto &limit = op.Cast<LogicalLimit>();
			return std::exchange(stage, FIRST) == ELEMENTS && limit.offset_val.Type() == LimitNodeType::UNSET &&
			       limit.limit_val.Type() == LimitNodeType::CONSTANT_VALUE && limit.limit_val.GetConstantValue() == 1;
		}
		default:
			return IsTotal(op) && std::exchange(stage, TOTAL) == ELEMENTS && ReadTotals(op.Cast<LogicalAggregate>());
		}
	}

	bool ReadList(LogicalOperator &unnest, const Expression &argument) {
		list = Inlined(argument);
		element = {unnest.GetTableIndex()[0], 0};
		return std::exchange(stage, ELEMENTS) == ROW && list->return_type.id() == LogicalTypeId::LIST &&
		       !list->IsScalar();
	}

	bool ReadTotals(LogicalAggregate &aggregate) {
		for (idx_t i = 0; i < aggregate.expressions.size(); i++) {
			auto common = conditions.size();
			auto total = Total(aggregate.expressions[i]->Cast<BoundAggregateExpression>());
			conditions.resize(common);
			if (!total || total->return_type != aggregate.expressions[i]->return_type) {
				return false;
			}
			values[{aggregate.aggregate_index, i}] = std::move(total);
		}
		return true;
	}

	Bound Inlined(const Expression &expression) {
		auto copy = expression.Copy();
		ResetDepth(copy);
		ReplaceColumns(copy, [&](auto &column) -> Bound {
			auto found = values.find(column.binding);
			bool fits = found != values.end() && !AnyPart(*found->second, [&](auto &) { return --parts_left < 0; });
			return fits ? found->second->Copy() : nullptr;
		});
		return copy;
	}

	// The list of the expression's values for all elements.
	Bound ForEach(Bound body) const {
		vector<Bound> captures;
		ReplaceColumns(body, [&](auto &column) {
			if (column.binding != element) {
				captures.push_back(column.Copy());
			}
			return make_uniq<BoundReferenceExpression>(column.return_type,
			                                           column.binding == element ? 0 : captures.size());
		});
		return TransformElements(context, list->Copy(), std::move(body), std::move(captures));
	}

	// Each condition guards the next, as in a filter.
	Bound IfSelected(Bound value, const Value &otherwise) const {
		for (auto condition = conditions.rbegin(); condition != conditions.rend(); condition++) {
			value = Choose((*condition)->Copy(), std::move(value), otherwise);
		}
		return value;
	}

	// A list of labels, and the label that it has where the subquery selects the element.
	vector<Bound> Labels() const {
		if (auto test = conditions.size() == 1 ? LabelTestOf(*conditions[0]) : std::nullopt) {
			return Arguments(ForEach(test->first->Copy()), Literal(test->second));
		}
		auto yes = Value::BOOLEAN(true);
		return Arguments(ForEach(IfSelected(Literal(yes), Value::BOOLEAN(false))), Literal(yes));
	}

	Bound Matches() const {
		return conditions.empty() ? EngineCall(context, "len", Arguments(list->Copy()))
		                          : EngineCall(context, MATCHES_FUNCTION, Labels());
	}

	bool IsNullWithoutElement(Expression &value) const {
		return ExtractedField(value).IsValid() ? IsNullWithoutElement(*ArgumentsOf(value)[0])
		                                       : ColumnOf(value) && ColumnOf(value)->binding == element;
	}

	Bound OverEntry(Bound value, const Expression &entry) const {
		ReplaceColumns(value, [&](auto &column) { return column.binding == element ? entry.Copy() : nullptr; });
		return value;
	}

	// A field of the element against constants.
	bool IsStrict(Expression &condition) const {
		auto kind = condition.GetExpressionType();
		idx_t fields = 0, others = 0;
		ExpressionIterator::EnumerateChildren(
			condition, [&](Expression &child) { (IsNullWithoutElement(child) ? fields : others) += !LabelOf(child); });
		return fields == 1 && others == 0 &&
		       (kind == ExpressionType::COMPARE_IN ||
		        (kind >= ExpressionType::COMPARE_EQUAL && kind <= ExpressionType::COMPARE_GREATERTHANOREQUALTO));
	}

	std::optional<Entry> UniqueEntry() const {
		for (auto &condition : conditions) {
			auto test = LabelTestOf(*condition);
			auto labels = test ? ForEach(test->first->Copy()) : nullptr;
			if (!test || !IsUniqueLabel(rules, *labels, test->second)) {
				continue;
			}
			auto label = Literal(test->second);
			Entry entry{EngineCall(context, ENTRY_FUNCTION, Arguments(labels->Copy(), label->Copy(), list->Copy())),
			            IsPositive(EngineCall(context, MATCHES_FUNCTION, Arguments(labels->Copy(), label->Copy())))};
			for (auto &other : conditions) {
				if (other != condition) {
					entry.conditions.push_back(OverEntry(other->Copy(), *entry.value));
					entry.are_strict &= IsStrict(*other);
				}
			}
			return entry;
		}
		return {};
	}

	Bound OfEntry(Entry entry, Bound value) const {
		bool needs_test = !entry.conditions.empty() || !IsNullWithoutElement(*value);
		Value null(value->return_type);
		value = OverEntry(std::move(value), *entry.value);
		return needs_test ? Choose(entry.Passes(), std::move(value), null) : std::move(value);
	}

	// It is NULL or false without one.
	Bound HasMatch() const {
		auto entry = conditions.size() > 1 ? UniqueEntry() : std::nullopt;
		return entry ? entry->Passes() : IsPositive(Matches());
	}

	Bound Scalar(Bound value) const {
		if (auto entry = stage == FIRST && conditions.size() == 1 ? std::nullopt : UniqueEntry()) {
			return OfEntry(std::move(*entry), std::move(value));
		}
		auto arguments = Labels();
		arguments.push_back(list->Copy());
		auto entry = EngineCall(context, ENTRY_FUNCTION, std::move(arguments));
		Value null(value->return_type);
		bool needs_test = !IsNullWithoutElement(*value);
		value = OverEntry(std::move(value), *entry);
		if (needs_test) {
			value = Choose(IsPositive(Matches()), std::move(value), null);
		}
		return stage == FIRST ? std::move(value)
		                      : EngineCall(context, SINGLE_FUNCTION, Arguments(Matches(), std::move(value)));
	}

	// x = ANY (…) is NULL if no comparison is true and some are NULL.
	Bound Quantified(Bound value) const {
		if (join.expression_children.size() != 1 ||
		    !(join.expression_children[0]->IsScalar() ||
		      ReadsOnly(*join.expression_children[0], OutputTables(*join.children[0])))) {
			return nullptr;
		}
		Bound test = make_uniq<BoundComparisonExpression>(
			join.comparison_type, join.expression_children[0]->Copy(),
			BoundCastExpression::AddDefaultCastToType(std::move(value), join.child_targets[0]));
		if (!SuitsLambda(*test)) {
			return nullptr;
		}
		auto truths = ForEach(IfSelected(std::move(test), Value::BOOLEAN(false)));
		auto count = [&](bool truth) {
			return EngineCall(context, MATCHES_FUNCTION, Arguments(truths->Copy(), Literal(Value::BOOLEAN(truth))));
		};
		auto has_null = make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_LESSTHAN, count(false),
		                                                     EngineCall(context, "len", Arguments(list->Copy())));
		return make_uniq<BoundCaseExpression>(
			IsPositive(count(true)), Literal(Value::BOOLEAN(true)),
			Choose(std::move(has_null), Literal(Value(LogicalType::BOOLEAN)), Value::BOOLEAN(false)));
	}

	// Adds the conditions under which a call reads an element, and returns what it reads then.
	Bound ArgumentOf(const BoundAggregateExpression &call) {
		auto argument = call.children.empty() ? nullptr : Inlined(*call.children[0]);
		auto own = call.filter ? Arguments(Inlined(*call.filter)) : vector<Bound>();
		if (argument && argument->GetExpressionClass() == ExpressionClass::BOUND_CASE) {
			auto &choice = argument->Cast<BoundCaseExpression>();
			if (Value otherwise; choice.case_checks.size() == 1 && choice.else_expr->IsFoldable() &&
			                     ExpressionExecutor::TryEvaluateScalar(context, *choice.else_expr, otherwise) &&
			                     otherwise.IsNull()) {
				own.push_back(std::move(choice.case_checks[0].when_expr));
				argument = Bound(std::move(choice.case_checks[0].then_expr));
			}
		}
		std::move(own.begin(), own.end(), std::back_inserter(conditions));
		return argument;
	}

	// These functions skip NULLs, and the dialects agree on them wherever they agree on the result's type.
	Bound Total(const BoundAggregateExpression &call) {
		static const std::set<string> known{"count", "sum", "avg", "min", "max", "bool_and", "bool_or", "any_value"};
		auto &name = call.function.name;
		auto argument = ArgumentOf(call);
		auto suits = [](const Bound &condition) { return SuitsLambda(*condition); };
		if (call.IsDistinct() || call.order_bys || !std::all_of(conditions.begin(), conditions.end(), suits)) {
			return nullptr;
		}
		if (name == "count_star") {
			return OrElse(Matches(), Value::BIGINT(0));
		}
		if (!known.count(name) || call.children.size() != 1) {
			return nullptr;
		}
		Value null(call.children[0]->return_type);
		if (auto entry = name == "min" || name == "max" || name == "any_value" ? UniqueEntry() : std::nullopt) {
			return OfEntry(std::move(*entry), std::move(argument));
		}
		if (!SuitsLambda(*argument) || ((name == "sum" || name == "avg") && !null.type().IsNumeric())) {
			return nullptr;
		}
		auto selected = ForEach(IfSelected(std::move(argument), null));
		auto total = EngineCall(context, "list_aggregate", Arguments(std::move(selected), BoundText(name)));
		if (total->return_type.IsIntegral() && call.return_type.IsNumeric()) {
			total = CastTo(context, std::move(total), call.return_type);
		}
		return name == "count" ? OrElse(std::move(total), Value::BIGINT(0)) : std::move(total);
	}

	RuleContext &rules;
	ClientContext &context;
	LogicalDependentJoin &join;
	// What the operators that were read give: one row, the selected elements, the first of those, or their totals.
	enum { ROW, ELEMENTS, FIRST, TOTAL } stage = ROW;
	Bound list;
	ColumnBinding element;
	vector<Bound> conditions;
	column_binding_map_t<Bound> values;
	// Projections that repeat each other's columns would grow exponentially.
	int parts_left = 4096;
};

void InlineListLateral(RuleContext &context, LogicalPlan &plan) {
	auto values = ListSubquery(context, plan->Cast<LogicalDependentJoin>()).AsColumns();
	if (values.empty()) {
		return;
	}
	auto before = plan->GetColumnBindings();
	plan = LogicalPlan(std::move(plan->children[0]));
	auto columns = ColumnsOfPlan(*plan);
	std::move(values.begin(), values.end(), std::back_inserter(columns));
	PutAbove(plan, make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), std::move(columns)));
	RenameColumns(*context.root, before, plan->GetColumnBindings(), plan.get());
	context.Applied();
}

// A filter takes NULL for false anyway, and the kernels test a bare comparison themselves.
void FilterByExists(LogicalOperator &filter, ColumnBinding result, const Expression &exists) {
	for (auto &condition : filter.expressions) {
		if (ColumnOf(*condition) && ColumnOf(*condition)->binding == result) {
			condition = exists.Cast<BoundOperatorExpression>().children[0]->Copy();
		}
	}
}

// The binder puts a subquery's join just below the operator that reads it, so that one sees the outer row too.
void InlineListSubquery(RuleContext &context, LogicalPlan &plan) {
	auto &join = plan->Cast<LogicalDependentJoin>();
	auto value = ListSubquery(context, join).AsExpression();
	if (!value) {
		return;
	}
	auto result = join.join_type == JoinType::MARK ? ColumnBinding(join.mark_index, 0)
	                                               : join.children[1]->GetColumnBindings().back();
	if (IsCorrelatedColumn(*context.root, result)) {
		return;
	}
	bool is_exists = join.subquery_type == SubqueryType::EXISTS;
	plan = LogicalPlan(std::move(join.children[0]));
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (is_exists && op.type == Op::LOGICAL_FILTER) {
			FilterByExists(op, result, *value);
		}
	});
	EachExpression(*context.root, [&](Bound &expression) {
		ReplaceColumns(expression, [&](auto &column) { return column.binding == result ? value->Copy() : nullptr; });
	});
	context.Applied();
}

} // namespace

void InlineListSubqueries(RuleContext &context) {
	if (ReadsShards(context)) {
		return;
	}
	EachPlace(context.root, [&](LogicalPlan &place) {
		if (place->type == Op::LOGICAL_DEPENDENT_JOIN) {
			(place->Cast<LogicalDependentJoin>().is_lateral_join ? InlineListLateral : InlineListSubquery)(context,
			                                                                                               place);
		}
	});
}

} // namespace lbx
