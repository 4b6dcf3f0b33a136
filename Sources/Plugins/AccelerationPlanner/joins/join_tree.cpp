#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "join_inputs.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Whether it is NULL where the dimension has no row: a column, or the lookup of one by such values.
bool IsNullWithoutRow(const Expression &over_dimension) {
	auto lookup = LookupOf(over_dimension);
	if (!lookup) {
		return ColumnOf(over_dimension);
	}
	auto &dimension = *lookup->dimension;
	return lookup->column.IsValid() && !dimension.HasValidity() && !dimension.matches_null[0] &&
	       IsNullWithoutRow(WithoutIntegerWidening(KeyOfLookup(over_dimension)));
}

Bound Either(Bound condition, Bound value, Value otherwise) {
	return make_uniq<BoundCaseExpression>(std::move(condition), std::move(value),
	                                      make_uniq<BoundConstantExpression>(std::move(otherwise)));
}

Bound Truth(bool value) {
	return make_uniq<BoundConstantExpression>(Value::BOOLEAN(value));
}

} // namespace

JoinSearch::JoinSearch(Optimizer &optimizer, FactsState &state, LogicalPlan &root)
	: KeyProver(optimizer.context), optimizer(optimizer), options(state.options),
	  settings(ExpressionSettings::Of(context)), has_policies(state.facts->is_restricted),
	  tables([&context = context](auto &table) { return ScanContext::Of(context)->Peek(table); }), root(root),
	  is_whole(state.part == LBX_PLAN_WHOLE && !state.declares &&
               !context.registered_state->Get<StageShards>(StageShards::KEY)) {
	// Stages and sources run only DuckDB's own operators.
	may_derive = (is_whole || state.part == LBX_PLAN_TEMPLATE) && !state.facts->HasRowsElsewhere();
}

Bound JoinTree::Input::Call(optional_idx column) const {
	vector<Bound> copies;
	for (auto &argument : arguments) {
		copies.push_back(argument->Copy());
	}
	// The key is found once for each of its values, which leaves a search among its few periods for each row.
	if (dimension->HasValidity()) {
		auto point = std::move(copies.back());
		copies.pop_back();
		auto number = copies.empty() ? make_uniq<BoundConstantExpression>(Value::INTEGER(0))
		                             : Lookup(dimension, {}, true).Call(std::move(copies));
		copies = Arguments(std::move(number), std::move(point));
	}
	return Lookup(dimension, column).Call(std::move(copies));
}

Bound JoinTree::Input::OverFact(Bound over_dimension) const {
	ReplaceColumns(over_dimension, [&](auto &column) {
		// Under an inner join the dimension's key is the fact's, so a filter on it is one of the fact.
		for (idx_t i = 0; kind == INNER && i < dimension->keys.size(); i++) {
			if (auto key = ColumnOf(*dimension->keys[i]); key && key->binding == column.binding) {
				return arguments[i]->Copy();
			}
		}
		return Call(column.binding.column_index);
	});
	return over_dimension;
}

Bound JoinTree::Input::HasPartner() const {
	vector<Bound> parts = Arguments(Call({}));
	for (auto &condition : residual) {
		parts.push_back(condition->Copy());
	}
	return AllOf(std::move(parts));
}

JoinTree::JoinTree(JoinSearch &search, Path given, shared_ptr<Snapshot> rows, bool is_derived)
	: search(search), path(std::move(given)), rows(std::move(rows)),
	  derived_columns(is_derived ? (*path[0])->GetColumnBindings() : vector<ColumnBinding>()),
	  table(is_derived ? search.optimizer.binder.GenerateTableIndex() : (*path[0])->GetTableIndex()[0]) {}

JoinTree::~JoinTree() = default;

bool JoinTree::IsOfScan(const Expression &inlined) const {
	bool is_own = true;
	EachColumn(inlined, [&](auto &column) { is_own &= column.binding.table_index == table; });
	return is_own;
}

Bound JoinTree::Inline(const Expression &expression) {
	auto copy = expression.Copy();
	ReplaceColumns(copy, [&](auto &column) { return InlineColumn(column); });
	return copy;
}

Bound JoinTree::InlineColumn(const BoundColumnRefExpression &column) {
	auto [source, index] = column.binding;
	if (search.columns_left == 0) {
		declined = Obstacle::LARGE_EXPRESSIONS;
		return make_uniq<BoundConstantExpression>(Value(column.return_type));
	}
	search.columns_left--;
	if (auto found = std::find(derived_columns.begin(), derived_columns.end(), column.binding);
	    found != derived_columns.end()) {
		idx_t own = found - derived_columns.begin();
		declined = rows->types[own].IsNested() ? Obstacle::NESTED_OF_SUBQUERY : declined;
		return make_uniq<BoundColumnRefExpression>(rows->names[own], rows->types[own], ColumnBinding(table, own));
	}
	if (source == table && derived_columns.empty()) {
		auto id = ScanOf(**path[0]) ? (*path[0])->Cast<LogicalGet>().GetColumnIds()[index] : ColumnIndex(index);
		if (auto own = id.GetPrimaryIndex(); own < rows->ColumnCount() && !id.IsPushdownExtract()) {
			return make_uniq<BoundColumnRefExpression>(rows->names[own], rows->types[own], ColumnBinding(table, own));
		}
		declined = Obstacle::ROW_ID;
		return make_uniq<BoundConstantExpression>(Value(column.return_type));
	}
	for (auto &input : inputs) {
		auto &join = **path[input->place];
		if (input->dimension && IsJoin(join) && join.Cast<LogicalJoin>().join_type == JoinType::MARK &&
		    join.Cast<LogicalJoin>().mark_index == source) {
			// A semi join has kept only the rows whose mark is set.
			return input->kind == Input::SEMI ? Truth(true)
			                                  : Either(input->HasPartner(), Truth(true), Value::BOOLEAN(false));
		}
		if (input->dimension && input->tables.count(source)) {
			return ColumnOfInput(*input, column);
		}
	}
	for (auto op : path) {
		if ((*op)->type == Op::LOGICAL_PROJECTION && (*op)->Cast<LogicalProjection>().table_index == source) {
			return Inline(*(*op)->expressions[index]);
		}
	}
	return nullptr;
}

Bound JoinTree::ColumnOfInput(Input &input, const BoundColumnRefExpression &column) {
	auto value = input.tree->Inline(column);
	bool is_readable = !input.tree->declined && input.tree->IsOfScan(*value);
	// A table's version is a hash of flat columns, and only those are collected or sent to other workers.
	bool reads_arrays = !input.dimension->is_table && !input.derived && search.may_derive;
	EachColumn(*value, [&](auto &own) {
		is_readable &= !own.return_type.IsNested() || (reads_arrays && own.return_type.id() == LogicalTypeId::LIST);
	});
	if (!is_readable) {
		declined = Obstacle::NESTED_OF_DIMENSION;
		return make_uniq<BoundConstantExpression>(Value(column.return_type));
	}
	EachColumn(*value, [&](auto &own) {
		auto is_own = [&](auto &key) { return ColumnOf(*key) && ColumnOf(*key)->binding == own.binding; };
		auto &keys = input.dimension->keys;
		if (input.dimension->allows_duplicates && std::none_of(keys.begin(), keys.end(), is_own)) {
			declined = Obstacle::READS_PARTNERS;
		}
	});
	bool needs_test = input.kind == Input::LEFT && !(input.residual.empty() && IsNullWithoutRow(*value));
	value = input.OverFact(std::move(value));
	return needs_test ? Either(input.HasPartner(), std::move(value), Value(column.return_type)) : std::move(value);
}

vector<Bound> JoinTree::ScanConditions() const {
	vector<Bound> conditions;
	if (!ScanOf(**path[0])) {
		return conditions;
	}
	// A shard's plan is optimized already.
	for (auto &[column, filter] : (*path[0])->Cast<LogicalGet>().table_filters.filters) {
		if (filter->filter_type != TableFilterType::OPTIONAL_FILTER) {
			BoundColumnRefExpression own(rows->names[column], rows->types[column], ColumnBinding(table, column));
			conditions.push_back(filter->ToExpression(own));
		}
	}
	return conditions;
}

vector<Bound> JoinTree::JoinConditions(const LogicalOperator &join) {
	vector<Bound> conditions;
	for (auto &input : inputs) {
		if (path[input->place]->get() != &join || input->kind == Input::LEFT || input->kind == Input::MARK) {
			continue;
		}
		bool is_anti = input->kind == Input::ANTI;
		conditions.push_back(is_anti ? Either(input->HasPartner(), Truth(false), Value::BOOLEAN(true))
		                             : input->HasPartner());
	}
	for (auto &condition : common) {
		if (path[condition.place]->get() == &join && !condition.is_settled) {
			conditions.push_back(Inline(*condition.expression));
		}
	}
	return conditions;
}

vector<Bound> JoinTree::AllConditions() {
	auto conditions = ScanConditions();
	for (auto place : path) {
		auto &op = **place;
		for (idx_t i = 0; op.type == Op::LOGICAL_FILTER && i < op.expressions.size(); i++) {
			if (!IsSettled(*op.expressions[i])) {
				conditions.push_back(Inline(*op.expressions[i]));
			}
		}
		for (auto &condition : IsLookup(op) ? JoinConditions(op) : vector<Bound>()) {
			conditions.push_back(std::move(condition));
		}
	}
	return conditions;
}

vector<Bound> JoinTree::TableLookups() const {
	vector<Bound> lookups;
	for (auto &input : inputs) {
		for (auto &own : input->tree->TableLookups()) {
			lookups.push_back(std::move(own));
		}
		if (input->dimension->ReadsTable()) {
			lookups.push_back(input->Call({}));
		}
	}
	return lookups;
}

bool JoinTree::HasDerived() const {
	return std::any_of(inputs.begin(), inputs.end(), [](auto &input) { return input->derived.has_value(); });
}

void JoinTree::TakeDerived(DerivedInputs &taken) {
	for (auto &input : inputs) {
		if (input->derived) {
			taken.Take(*input->derived);
		}
	}
}

bool JoinTree::IsLookup(const LogicalOperator &op) const {
	return std::any_of(inputs.begin(), inputs.end(), [&](auto &input) { return path[input->place]->get() == &op; });
}

bool JoinTree::IsSettled(const Expression &condition) const {
	auto is_part = [&](auto &own) { return own.origin == &condition; };
	return std::any_of(common.begin(), common.end(), is_part) &&
	       std::all_of(common.begin(), common.end(), [&](auto &own) { return !is_part(own) || own.is_settled; });
}

idx_t JoinTree::JoinsLeft() const {
	return std::count_if(path.begin() + 1, path.end(),
	                     [&](auto op) { return (*op)->children.size() > 1 && !IsLookup(**op); });
}

double JoinTree::DimensionRows() const {
	double product = 1;
	for (auto &input : inputs) {
		product *= input->dimension->Rows()->RowCount();
	}
	return product;
}

// `FROM a, b, fact` joins a with b first, though each belongs to the fact.
void JoinTree::AddInnerInput(unique_ptr<LogicalOperator> &plan, idx_t place) {
	if (!IsInnerJoin(*plan)) {
		inputs.push_back(make_uniq<Input>(Input{&plan, place, Input::INNER}));
		return;
	}
	for (auto &condition : ConditionsOf(*plan)) {
		common.push_back({std::move(condition), place});
	}
	for (auto &child : plan->children) {
		AddInnerInput(child, place);
	}
}

// EXISTS whose subquery filters one input by the outer row. DuckDB has crossed that input with the outer values.
bool JoinTree::AddSubquery(idx_t place) {
	auto &join = (*path[place])->Cast<LogicalComparisonJoin>();
	auto &outer = join.duplicate_eliminated_columns;
	auto plan = join.children[1].get();
	while (plan->type == Op::LOGICAL_PROJECTION) {
		plan = plan->children[0].get();
	}
	auto is_correlation = [](auto &own) { return own.comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM; };
	if (plan->type != Op::LOGICAL_FILTER || plan->children[0]->type != Op::LOGICAL_CROSS_PRODUCT || join.predicate ||
	    join.conditions.size() != outer.size() ||
	    !std::all_of(join.conditions.begin(), join.conditions.end(), is_correlation)) {
		return false;
	}
	auto &crossed = plan->children[0]->children;
	idx_t side = crossed[0]->type == Op::LOGICAL_DELIM_GET;
	if (crossed[1 - side]->type != Op::LOGICAL_DELIM_GET) {
		return false;
	}
	auto kind = join.join_type == JoinType::MARK   ? Input::MARK
	            : join.join_type == JoinType::SEMI ? Input::SEMI
	                                               : Input::ANTI;
	auto &input = *inputs.emplace_back(make_uniq<Input>(Input{&crossed[side], place, kind}));
	vector<Bound> conditions;
	for (auto &condition : plan->expressions) {
		ReplaceColumns(conditions.emplace_back(condition->Copy()), [&](auto &column) -> Bound {
			bool is_outer = column.binding.table_index == crossed[1 - side]->GetTableIndex()[0];
			return is_outer ? outer[column.binding.column_index]->Copy() : nullptr;
		});
	}
	Normalize(conditions);
	for (auto &condition : conditions) {
		input.conditions.push_back({std::move(condition), place});
	}
	return true;
}

bool JoinTree::AddJoin(idx_t place) {
	auto &op = **path[place];
	auto &other = op.children[1 - (path[place - 1] - op.children.data())];
	auto type = op.type == Op::LOGICAL_CROSS_PRODUCT ? JoinType::INNER : op.Cast<LogicalJoin>().join_type;
	if (op.type == Op::LOGICAL_DELIM_JOIN) {
		if (!AddSubquery(place)) {
			return false;
		}
	} else if (type == JoinType::INNER) {
		AddInnerInput(other, place);
	} else {
		auto kind = type == JoinType::MARK ? Input::MARK : type == JoinType::SEMI ? Input::SEMI : Input::LEFT;
		inputs.push_back(make_uniq<Input>(Input{&other, place, type == JoinType::ANTI ? Input::ANTI : kind}));
	}
	for (auto &condition : ConditionsOf(op)) {
		(type == JoinType::INNER ? common : inputs.back()->conditions).push_back({std::move(condition), place});
	}
	if (type != JoinType::MARK) {
		return true;
	}
	// As a filter of its own, the mark makes a semi join. Anywhere else that of IN could also be NULL.
	for (auto &condition : common) {
		auto column = ColumnOf(*condition.expression);
		if (column && column->binding.table_index == op.Cast<LogicalJoin>().mark_index) {
			std::tie(inputs.back()->kind, condition.is_settled) = std::tuple(Input::SEMI, true);
			return true;
		}
	}
	return op.type == Op::LOGICAL_DELIM_JOIN;
}

bool JoinTree::IsComplete(idx_t place) {
	auto is_open = [&](auto &input) { return input->place == place && !input->dimension; };
	auto reads_others = [&](auto &own) {
		return own.place == place && !own.is_settled && !IsOfScan(*Inline(*own.expression));
	};
	return std::none_of(inputs.begin(), inputs.end(), is_open) &&
	       std::none_of(common.begin(), common.end(), reads_others);
}

bool JoinTree::FindLookups() {
	// A join goes whole or not at all. Each round leaves out those that could not, and what depends on them.
	std::set<idx_t> excluded;
	for (idx_t before = SIZE_MAX; std::exchange(before, excluded.size()) != excluded.size();) {
		inputs.clear();
		common.clear();
		vector<idx_t> joins;
		for (idx_t place = 1; place < path.size(); place++) {
			auto &op = **path[place];
			for (idx_t i = 0; op.type == Op::LOGICAL_FILTER && i < op.expressions.size(); i++) {
				auto parts = Arguments(op.expressions[i]->Copy());
				Normalize(parts);
				for (auto &part : parts) {
					common.push_back({std::move(part), place, op.expressions[i].get()});
				}
			}
			if (op.children.size() > 1 && !excluded.count(place)) {
				joins.push_back(place);
			}
		}
		for (auto place : joins) {
			if (!AddJoin(place)) {
				excluded.insert(place);
			}
		}
		for (bool has_grown = before == excluded.size(); std::exchange(has_grown, false);) {
			for (auto &input : inputs) {
				has_grown |= !input->dimension && Resolve(*input);
			}
		}
		for (idx_t i = 0, known = excluded.size(); known == before && i < joins.size(); i++) {
			if (!IsComplete(joins[i])) {
				excluded.insert(joins[i]);
			}
		}
	}
	return !inputs.empty();
}

} // namespace lbx
