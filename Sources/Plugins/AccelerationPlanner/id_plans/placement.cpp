#include "placement.hpp"
#include "translator.hpp"
#include "../joins/collectors.hpp"
#include "../slots/slots.hpp"
#include "../stored/stored.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

bool IsLevel(const LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY ||
	       op.type == LogicalOperatorType::LOGICAL_DISTINCT || op.type == LogicalOperatorType::LOGICAL_WINDOW ||
	       (op.type == LogicalOperatorType::LOGICAL_UNION && !op.Cast<LogicalSetOperation>().setop_all);
}

// Spares most statements the translation: a large relation, and two levels, or one above a self-join or a merged key.
bool MayGain(LogicalOperator &root, idx_t rows_min) {
	idx_t levels = 0, scans = 0, joins = 0;
	std::set<string> large;
	EachOperator(root, [&](LogicalOperator &op) {
		levels += IsLevel(op);
		joins += op.children.size() > 1;
		scans += op.type == LogicalOperatorType::LOGICAL_CTE_REF;
		if (auto scan = ScanOf(op); scan && scan->IsAccelerated() && scan->Known()->RowCount() >= rows_min) {
			large.insert(scan->name);
			scans++;
		}
	});
	if (large.empty() || levels != 1 || joins == 0 || scans > large.size()) {
		return !large.empty() && (levels > 1 || (levels == 1 && joins > 0));
	}
	bool merges = false;
	EachExpression(root, [&](Bound &expression) {
		merges = merges || AnyPart(*expression, [](auto &part) {
					 return part.GetExpressionType() == ExpressionType::OPERATOR_COALESCE;
				 });
	});
	return merges;
}

// What the outputs of a plan depend on.
struct Reached {
	void Add(const Relation *relation) {
		if (!relation || !nodes.insert(relation).second) {
			return;
		}
		std::for_each(relation->inputs.begin(), relation->inputs.end(), [&](auto own) { Add(own); });
		std::for_each(relation->keys.begin(), relation->keys.end(), [&](auto own) { Add(own); });
		std::for_each(relation->orders.begin(), relation->orders.end(), [&](auto &own) { Add(own.column); });
		for (auto &comparison : relation->comparisons) {
			Add(comparison.left);
			Add(comparison.right);
		}
		relations.push_back(relation);
	}

	void Add(const Column *column) {
		if (!nodes.insert(column).second) {
			return;
		}
		Add(column->relation);
		Add(column->of);
		std::for_each(column->arguments.begin(), column->arguments.end(), [&](auto own) { Add(own); });
		if (column->kind == Column::STORED) {
			stored[column->relation->leaf].insert(column->index);
		}
	}

	std::set<const Node *> nodes;
	// Inputs first.
	vector<const Relation *> relations;
	std::map<idx_t, std::set<column_t>> stored;
};

string Describe(const IdPlan &plan, const Reached &reached) {
	vector<string> lines;
	for (auto relation : reached.relations) {
		vector<string> names;
		for (auto key : relation->keys) {
			names.push_back(key->name.empty() ? "an expression" : key->name);
		}
		for (auto &comparison : relation->comparisons) {
			names.push_back(comparison.left->name.empty() ? "an expression" : comparison.left->name);
		}
		auto by = names.empty() ? "" : " by " + StringUtil::Join(names, ", ");
		if (relation->kind == Relation::LEAF) {
			auto &scan = plan.leaves[relation->leaf].scan;
			lines.push_back(scan ? "scan " + scan->relation : "derived relation");
		} else if (relation->kind == Relation::GROUP || relation->kind == Relation::SORTED) {
			lines.push_back(relation->kind == Relation::GROUP ? "group" + by : "sort");
		} else if (relation->inputs.size() > 1) {
			lines.push_back(relation->kind == Relation::APPEND ? "union" : "join" + by);
		}
	}
	return StringUtil::Join(lines, "\n");
}

// A plan on ids joins and groups nearly as fast as it would read stored rows, whose keys it must number again.
void DiscountSubqueries(QueryFacts &facts) {
	constexpr double WORTH_BESIDE_IDS = 1.0 / 8;
	if (facts.subqueries) {
		auto subqueries = *facts.subqueries;
		std::for_each(subqueries.begin(), subqueries.end(), [](auto &subquery) { subquery.share *= WORTH_BESIDE_IDS; });
		facts.subqueries = make_shared_ptr<const vector<SubqueryFacts>>(std::move(subqueries));
	}
}

} // namespace

struct Placement::Attempt : Translator {
	using Translator::Translator;

	// An item that it has translated for some readers, but not for all.
	std::optional<idx_t> FindSharedItem(LogicalPlan &root) const {
		auto has_others = [&](idx_t item) {
			vector<LogicalPlan *> all;
			CollectReaders(root, item, all);
			return all.size() != idx_t(std::count(readers.begin(), readers.end(), item));
		};
		// Its definition would leave the plan.
		if (std::any_of(inner_items.begin(), inner_items.end(), has_others)) {
			throw Declined{{Obstacle::BARRIER, "a WITH item"}};
		}
		auto shared = std::find_if(items.begin(), items.end(), [&](auto &own) { return has_others(own.first); });
		return shared == items.end() ? std::nullopt : std::optional(shared->first);
	}

	Block block;
};

// An id plan has its constants in its digests, so it cannot be part of a generic plan.
void Placement::Place() {
	if (search.is_whole && search.may_derive && state.IsEnabled(ID_PLAN) && state.IsEnabled(parts::KERNELS) &&
	    !Slots::BeingPlanned() && MayGain(*search.root, search.options.derived_rows_min)) {
		search.NoteItems(*search.root);
		Visit(search.root);
		search.items.clear();
		search.item_rows.clear();
		if (!placed.empty()) {
			DiscountSubqueries(*state.facts);
		}
	}
}

void Placement::Visit(LogicalPlan &plan) {
	auto type = plan->type;
	// A recursive query and a correlated subquery may start their operators again and again.
	if (type == LogicalOperatorType::LOGICAL_RECURSIVE_CTE || plan->children.empty()) {
		return;
	}
	if (type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE) {
		Visit(plan->children[1]);
		if (absorbed.count(plan->Cast<LogicalCTE>().table_index)) {
			auto rest = std::move(plan->children[1]);
			search.removed.push_back(std::exchange(plan, std::move(rest)));
		} else {
			Visit(plan->children[0]);
		}
	} else if (IsLevel(*plan) || JoinTypeOf(*plan) != JoinType::INVALID || type == LogicalOperatorType::LOGICAL_UNION ||
	           type == LogicalOperatorType::LOGICAL_FILTER) {
		for (auto place : Try(plan)) {
			Visit(*place);
		}
	} else {
		std::for_each(plan->children.begin(), plan->children.end(), [&](auto &child) { Visit(child); });
	}
}

vector<LogicalPlan *> Placement::Try(LogicalPlan &plan) {
	auto is_below = [&](LogicalOperator &op) { return IsLevel(op) || op.type == LogicalOperatorType::LOGICAL_CTE_REF; };
	if (!AnyOperator(*plan, is_below)) {
		return {};
	}
	auto noted = state.facts->rewrites.size();
	for (std::set<idx_t> staying;;) {
		Attempt attempt(search, reach, staying);
		try {
			attempt.block = attempt.TranslateRoot(plan);
			auto is_derived = [](auto &source) { return !source.rows && !(*source.place)->children.empty(); };
			if (!attempt.block.is_keyed && std::none_of(attempt.sources.begin(), attempt.sources.end(), is_derived)) {
				return {};
			}
			if (!attempt.block.is_keyed || !attempt.block.is_held) {
				break;
			}
			if (auto item = attempt.FindSharedItem(search.root)) {
				staying.insert(*item);
				continue;
			}
			return Commit(plan, attempt);
		} catch (const Declined &declined) {
			state.facts->ForgetAppliedRewrites(noted);
			if (attempt.has_seen_level) {
				NoteRewrite(search.context, ID_PLAN, declined.obstacle);
			}
			break;
		}
	}
	vector<LogicalPlan *> below;
	for (idx_t i = 0; i < (plan->type == LogicalOperatorType::LOGICAL_DELIM_JOIN ? 1 : plan->children.size()); i++) {
		below.push_back(&plan->children[i]);
	}
	return below;
}

shared_ptr<EpochAggregate> Placement::PlanScan(Attempt &attempt, idx_t leaf) {
	auto &source = attempt.sources[leaf];
	OrderedPlan ordered(search, state, *source.place, source.rows, (*source.place)->GetTableIndex()[0]);
	// A small relation takes part for the sake of a large one.
	auto is_larger = [&](auto &other) { return other.rows && other.rows->RowCount() > source.rows->RowCount(); };
	ordered.needs_admission = std::none_of(attempt.sources.begin(), attempt.sources.end(), is_larger);
	auto obstacle = ordered.Finish({}, std::move(source.conditions));
	return obstacle ? throw Declined{obstacle} : ordered.aggregate;
}

vector<LogicalPlan *> Placement::Commit(LogicalPlan &place, Attempt &attempt) {
	auto &plan = *attempt.plan;
	auto before = place->GetColumnBindings();
	Reached reached;
	DigestWriter digest;
	reached.Add(plan.root = attempt.block.relation);
	digest.Add(plan.root->digest);
	for (auto &binding : before) {
		reached.Add(plan.outputs.emplace_back(attempt.Readable(attempt.block.columns.at(binding))));
		digest.Add(plan.outputs.back()->digest);
	}
	if (before.empty()) {
		throw Declined{Obstacle::NO_AGGREGATE};
	}
	for (auto relation : reached.relations) {
		if (auto &source = attempt.sources[relation->leaf]; relation->kind == Relation::LEAF) {
			plan.leaves[relation->leaf] = {source.rows ? PlanScan(attempt, relation->leaf) : nullptr, source.derived,
			                               relation};
		}
	}
	std::tie(plan.digest, plan.is_restricted, plan.description) =
		std::tuple(*digest.Finish(), search.has_policies, Describe(plan, reached));

	// Nothing declines from here on.
	auto &binder = search.optimizer.binder;
	auto take = [&](LogicalPlan &own) {
		return std::exchange(own, make_uniq<LogicalDummyScan>(binder.GenerateTableIndex()));
	};
	Placed result{nullptr, idx_t(plan.root->rows)};
	vector<LogicalPlan> inputs;
	for (idx_t i = 0; i < plan.leaves.size(); i++) {
		if (auto &leaf = plan.leaves[i]; leaf.scan) {
			state.facts->aggregates.push_back(leaf.scan);
		} else if (leaf.relation) {
			// The projection keeps the order of the columns, whatever takes the place of the operators below.
			auto input = take(*attempt.sources[i].place);
			inputs.push_back(make_uniq<LogicalProjection>(binder.GenerateTableIndex(), ColumnsOfPlan(*input)));
			inputs.back()->AddChild(std::move(input));
			result.inputs.emplace_back(leaf.derived, reached.stored[i]);
		}
	}
	for (auto &[item, block] : attempt.items) {
		search.removed.push_back(take(search.items[item]->children[0]));
		absorbed.insert(item);
	}
	search.removed.push_back(
		std::exchange(place, MakeIdSource(search.context, attempt.plan, binder.GenerateTableIndex())));
	RenameColumns(*search.root, before, place->GetColumnBindings());
	place->children = std::move(inputs);
	result.source = place.get();
	placed.push_back(std::move(result));
	NoteRewrite(search.context, ID_PLAN);
	vector<LogicalPlan *> below;
	for (auto &child : place->children) {
		below.push_back(&child);
	}
	return below;
}

void Placement::CollectInputs() {
	auto &binder = search.optimizer.binder;
	for (auto &[source, rows, inputs] : placed) {
		auto collectors = std::exchange(source->children, {});
		for (idx_t i = 0; i < collectors.size(); i++) {
			collectors[i] = MakeCollector(binder, inputs[i].first, std::move(collectors[i]), inputs[i].second);
		}
		AttachCollectors(binder, std::move(collectors), rows, *source);
	}
}

} // namespace lbx::ids
