#include "translator.hpp"
#include "../aggregates/rewrite.hpp"
#include "Plugins/AccelerationBasics/plan/failures.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// More rows than these are held only where DuckDB would hold them too.
constexpr idx_t STREAMED_ROWS_MAX = 250'000;
// The estimate takes the row groups for draws from one population. People come and go, so theirs is several times low.
constexpr idx_t LARGE_KEY_VALUES_MIN = 4096;

// The other fast paths read documents and nested columns by their paths, and keep those.
bool HasPaths(const LogicalType &type) {
	return type.IsNested() || StringUtil::Contains(StringUtil::Lower(type.GetAlias()), "json");
}

} // namespace

Translator::Translator(JoinSearch &search, const KeySetReach &reach, const std::set<idx_t> &staying)
	: Builder(search.context), search(search), reach(reach), staying(staying) {}

const Column *Translator::Compute(const Block &block, const Expression &expression) {
	return Compute(block.relation, expression, block.columns);
}

bool Translator::IsLargeKey(const Column &column) const {
	return !column.name.empty() && !column.type.IsTemporal() &&
	       column.distinct >= MinValue<idx_t>(search.options.derived_rows_min, LARGE_KEY_VALUES_MIN);
}

Block Translator::Lifted(Block block, const Column *rows) {
	block.relation = rows->relation;
	for (auto &[binding, column] : block.columns) {
		column = Taken(column, rows);
	}
	return block;
}

// A condition that can fail sees only the rows that all others before it have left.
Block Translator::Filtered(Block block, vector<Bound> conditions) {
	auto failing = std::stable_partition(conditions.begin(), conditions.end(),
	                                     [](auto &own) { return !MayFail(*own, Trust::DECLARATIONS); });
	for (auto next = conditions.begin(); next != conditions.end();) {
		auto end = next < failing ? failing : next + 1;
		auto all = AllOf({std::make_move_iterator(next), std::make_move_iterator(end)});
		if (all->return_type != LogicalType::BOOLEAN) {
			throw Declined{Obstacle::NO_SIGNATURE};
		}
		auto rows = RowsOf(Filter(Compute(block, *all)));
		block = Lifted(std::move(block), rows);
		next = end;
	}
	return block;
}

Block Translator::Translate(LogicalPlan &plan, vector<Bound> conditions, bool ignores_duplicates) {
	// What can fail must not move below a filter or a join, which may be a policy's.
	vector<Bound> kept, moving;
	for (auto &condition : conditions) {
		FoldConstants(context, condition);
		(search.has_policies && MayFail(*condition, Trust::DECLARATIONS) ? kept : moving)
			.push_back(std::move(condition));
	}
	auto block = TranslateOperator(plan, moving, ignores_duplicates);
	return Filtered(Filtered(std::move(block), std::move(moving)), std::move(kept));
}

Block Translator::TranslateRoot(LogicalPlan &plan) {
	bool is_level = plan->type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || plan->type == Op::LOGICAL_DISTINCT ||
	                plan->type == Op::LOGICAL_WINDOW;
	auto block = is_level ? TranslateLevel(plan, false) : Translate(plan, {}, false);
	if (has_sorted_input && depends_on_order) {
		throw Declined{{Obstacle::BARRIER, "an ORDER BY"}};
	}
	return block;
}

Block Translator::TranslateLevel(LogicalPlan &plan, bool ignores_duplicates) {
	return plan->type == Op::LOGICAL_WINDOW ? TranslateWindow(plan->Cast<LogicalWindow>())
	       : plan->type == Op::LOGICAL_DISTINCT
	           ? TranslateDistinct(plan->Cast<LogicalDistinct>())
	           : TranslateAggregate(plan->Cast<LogicalAggregate>(), ignores_duplicates);
}

Block Translator::TranslateOperator(LogicalPlan &plan, vector<Bound> &conditions, bool ignores_duplicates) {
	switch (plan->type) {
	case Op::LOGICAL_GET:
		return TranslateScan(plan, conditions);
	case Op::LOGICAL_FILTER: {
		auto all = ConditionsOf(*plan);
		std::move(conditions.begin(), conditions.end(), std::back_inserter(all));
		conditions.clear();
		return Translate(plan->children[0], std::move(all), ignores_duplicates);
	}
	case Op::LOGICAL_PROJECTION:
		return TranslateProjection(plan->Cast<LogicalProjection>(), conditions, ignores_duplicates);
	case Op::LOGICAL_MATERIALIZED_CTE:
		inner_items.insert(plan->Cast<LogicalCTE>().table_index);
		return Translate(plan->children[1], std::exchange(conditions, {}), ignores_duplicates);
	case Op::LOGICAL_CTE_REF:
		return TranslateReader(plan);
	case Op::LOGICAL_DELIM_GET:
		return TranslateOuterValues(*plan);
	case Op::LOGICAL_UNNEST:
		return TranslateUnnest(plan->Cast<LogicalUnnest>(), ignores_duplicates);
	case Op::LOGICAL_UNION:
		return TranslateUnion(plan->Cast<LogicalSetOperation>(), ignores_duplicates);
	case Op::LOGICAL_CROSS_PRODUCT:
		return TranslateInnerJoins(plan, conditions, ignores_duplicates);
	case Op::LOGICAL_COMPARISON_JOIN:
	case Op::LOGICAL_ANY_JOIN:
	case Op::LOGICAL_DELIM_JOIN:
		return JoinTypeOf(*plan) == JoinType::INNER && plan->type != Op::LOGICAL_DELIM_JOIN
		           ? TranslateInnerJoins(plan, conditions, ignores_duplicates)
		           : TranslateJoin(plan->Cast<LogicalJoin>(), conditions, ignores_duplicates);
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
	case Op::LOGICAL_DISTINCT:
	case Op::LOGICAL_WINDOW:
		break;
	default:
		return Derived(plan);
	}
	auto before = std::tuple(items.size(), readers.size(), outer_values.size(), inner_items, depends_on_order);
	try {
		auto block = TranslateLevel(plan, ignores_duplicates);
		auto path = FindPath(plan->children[0]);
		if (block.has_level || block.is_keyed || readers.size() > std::get<1>(before) || path.empty() ||
		    lbx::RowsOf(path) < search.options.lookup_rows_min || Contains(*plan, Op::LOGICAL_DELIM_GET)) {
			return block;
		}
	} catch (const Declined &) {
	}
	items.resize(std::get<0>(before));
	readers.resize(std::get<1>(before));
	outer_values.resize(std::get<2>(before));
	std::tie(inner_items, depends_on_order) = std::tie(std::get<3>(before), std::get<4>(before));
	return Derived(plan);
}

Block Translator::Derived(LogicalPlan &plan) {
	auto derived = Derive(search, plan);
	if (!derived || (!HoldsRows(search, *plan) && derived->columns->RowCount() > STREAMED_ROWS_MAX)) {
		throw Declined{Obstacle::UNDERIVABLE};
	}
	has_sorted_input |= Contains(*plan, Op::LOGICAL_ORDER_BY);
	Block block;
	double rows = derived->columns->RowCount();
	block.relation = AddLeaf(*DigestWriter().Add(string("derived")).Add(derived->number).Finish(), rows);
	sources.push_back({&plan, nullptr, {}, derived->number});
	auto bindings = plan->GetColumnBindings();
	for (idx_t i = 0; i < bindings.size(); i++) {
		auto &type = plan->types[i];
		block.columns[bindings[i]] = type.IsNested() ? Unreadable(block.relation, type, Obstacle::NESTED_OF_SUBQUERY)
		                                             : Stored(block.relation, i, "", type, rows);
	}
	block.is_held = HoldsRows(search, *plan);
	return block;
}

Block Translator::TranslateScan(LogicalPlan &plan, vector<Bound> &conditions) {
	auto &get = plan->Cast<LogicalGet>();
	auto scan = ScanOf(get);
	auto rows =
		scan && scan->IsAccelerated() && get.table_filters.filters.empty() ? PlanningRows(context, plan) : nullptr;
	if (!rows || rows->sharding || rows->IsOfTable() != (scan->facts != nullptr)) {
		return Derived(plan);
	}
	if (auto own = reach.scans.find(get.table_index);
	    own != reach.scans.end() && own->second.has_join_keys && rows->RowCount() >= search.options.lookup_rows_min &&
	    own->second.rows * SCANNED_ROWS_PER_FETCH < own->second.relation_rows) {
		throw Declined{Obstacle::NARROWED};
	}
	auto is_stored = [&](const ColumnIndex &id) {
		return id.GetPrimaryIndex() < rows->ColumnCount() && !id.IsPushdownExtract();
	};
	LeafSource source{&plan, rows, std::exchange(conditions, {})};
	vector<std::optional<Digest>> digests;
	for (auto &condition : source.conditions) {
		ReplaceColumns(condition, [&](auto &column) -> Bound {
			auto &id = get.GetColumnIds()[column.binding.column_index];
			auto own = is_stored(id) ? id.GetPrimaryIndex() : throw Declined{Obstacle::ROW_ID};
			return make_uniq<BoundColumnRefExpression>(rows->names[own], rows->types[own],
			                                           ColumnBinding(get.table_index, own));
		});
		auto digest_of = [](const ColumnBinding &binding) { return Digest({binding.column_index, 0}); };
		digests.push_back(HasPlannerCall(*condition) ? std::nullopt
		                                             : DigestWriter().Add(*condition, digest_of).Finish());
	}
	auto name = std::to_string(scan->schema.size()) + ":" + scan->schema + scan->name;
	auto digest = DigestWriter().Add(name).AddSet(std::move(digests)).Finish();
	Block block{
		AddLeaf(digest ? *digest : throw Declined{Obstacle::NO_SIGNATURE}, MaxValue<idx_t>(rows->RowCount(), 1))};
	std::tie(block.scanned, block.is_filtered) = std::tuple(std::set<string>{name}, !source.conditions.empty());
	if (block.relation->leaf == sources.size()) {
		sources.push_back(std::move(source));
	}
	for (idx_t i = 0; i < get.GetColumnIds().size(); i++) {
		auto &id = get.GetColumnIds()[i];
		auto own = id.GetPrimaryIndex();
		auto &column = block.columns[{get.table_index, i}];
		if (!is_stored(id) || HasPaths(rows->types[own])) {
			column = Unreadable(block.relation, get.GetColumnType(id),
			                    is_stored(id) ? Obstacle::INEXACT_KEYS : Obstacle::ROW_ID);
		} else {
			column = Stored(block.relation, own, rows->names[own], rows->types[own],
			                rows->ColumnStatistics(own)->GetDistinctCount());
		}
	}
	return block;
}

Block Translator::TranslateProjection(LogicalProjection &projection, vector<Bound> &conditions,
                                      bool ignores_duplicates) {
	auto value_of = [&](const BoundColumnRefExpression &column) -> auto & {
		return *projection.expressions[column.binding.column_index];
	};
	vector<Bound> below;
	for (auto &condition : std::exchange(conditions, {})) {
		// The projection may be that of a view with a security barrier.
		bool moves = !MayFail(*condition, Trust::DECLARATIONS);
		EachColumn(*condition, [&](auto &column) { moves &= ColumnOf(value_of(column)) != nullptr; });
		if (moves) {
			ReplaceColumns(condition, [&](auto &column) { return value_of(column).Copy(); });
		}
		(moves ? below : conditions).push_back(std::move(condition));
	}
	auto block = Translate(projection.children[0], std::move(below), ignores_duplicates);
	BoundColumns projected;
	for (idx_t i = 0; i < projection.expressions.size(); i++) {
		projected[{projection.table_index, i}] = Compute(block, *projection.expressions[i]);
	}
	block.columns = std::move(projected);
	return block;
}

Block Translator::TranslateReader(LogicalPlan &plan) {
	auto item = plan->Cast<LogicalCTERef>().cte_index;
	if (!search.DefinitionOf(*plan) || staying.count(item)) {
		return Derived(plan);
	}
	auto &definition = search.items[item]->children[0];
	auto known = std::find_if(items.begin(), items.end(), [&](auto &own) { return own.first == item; });
	if (known == items.end()) {
		// The definition is outside any correlated subquery that its reader is in.
		if (Contains(*definition, Op::LOGICAL_DELIM_GET) && !Derive(search, definition)) {
			throw Declined{Obstacle::READS_OUTER_ROW};
		}
		auto block = Translate(definition, {}, false);
		known = items.emplace(items.end(), item, std::move(block));
	}
	readers.push_back(item);
	auto block = known->second;
	auto defined = definition->GetColumnBindings(), own = plan->GetColumnBindings();
	block.columns.clear();
	for (idx_t i = 0; i < own.size(); i++) {
		block.columns[own[i]] = known->second.columns.at(defined[i]);
	}
	return block;
}

Block Translator::TranslateUnion(LogicalSetOperation &operation, bool ignores_duplicates) {
	Block result;
	Columns all;
	result.is_held = true;
	for (auto &child : operation.children) {
		auto block = Translate(child, {}, ignores_duplicates || !operation.setop_all);
		auto bindings = child->GetColumnBindings();
		result.relation = result.relation ? Append(result.relation, block.relation) : block.relation;
		all.resize(bindings.size());
		for (idx_t i = 0; i < bindings.size(); i++) {
			auto first = all[i], second = all[i] = block.columns.at(bindings[i]);
			if (first && (first->type != second->type || first->type.IsNested())) {
				all[i] = Unreadable(result.relation, first->type, Obstacle::NESTED_OF_SUBQUERY);
			} else if (first) {
				Column both{{}, Column::APPENDED, result.relation, first->type, {first, second}};
				std::tie(both.distinct, both.name) =
					std::tuple(MaxValue(first->distinct, second->distinct), first->name);
				all[i] = Add(std::move(both));
			}
		}
		result.is_held &= block.is_held;
		result.has_level |= block.has_level;
		result.is_keyed |= block.is_keyed;
		result.scanned.merge(block.scanned);
	}
	for (idx_t i = 0; i < all.size(); i++) {
		result.columns[{operation.table_index, i}] = all[i];
	}
	if (operation.setop_all) {
		return result;
	}
	auto keys = KeysOf(result, ColumnsOfPlan(operation), EqualsByBytes);
	auto distinct = Lifted(result, RowsOf(Group(result.relation, keys)));
	NoteLevel(distinct, result, keys);
	return distinct;
}

} // namespace lbx::ids
