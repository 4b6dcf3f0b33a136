// What lies above a per-epoch aggregate depends neither on its filters nor on its rows. So a plan can hold a template
// of the aggregate, with keys and measures alone, and each execution makes an instance of it:
//
// - over a table, with the row groups that its snapshot sees;
// - with lookups in tables, bound to the rows that its snapshot sees;
// - over derived relations, or with lookups in them, once their rows are there (derived/derived.hpp);
// - in a generic plan, with the values of its slots;
// - for statements that differ in their WHERE clauses, with the conditions of each (lbx_plan_part in lbx_facts.h).
//
// An instance is what matching the whole statement would have given, so both share partials, rollups and results.
#include "../plan/slot_values.hpp"
#include "Plugins/DuckDBPostgres/passes/passes.hpp"
#include "Plugins/DuckDBScan/drafts.hpp"
#include "ordering.hpp"
#include "splitter.hpp"

namespace lbx {
using namespace duckdb;

namespace {

[[noreturn]] void ThrowOutdated(const string &relation) {
	throw BinderException("lbx:replan relation \"%s\" has changed after the statement was planned", relation);
}

// Null where the conditions would have led to other keys, or cannot be terms; and where a join is no longer to-one.
shared_ptr<EpochAggregate> Instantiate(ClientContext &context, const shared_ptr<EpochAggregate> &origin,
                                       const EpochAggregate *filter, const shared_ptr<Snapshot> &rows,
                                       const shared_ptr<DimensionTables> &tables) {
	auto instance = make_shared_ptr<EpochAggregate>(rows, origin->settings);
	instance->origin = origin;
	instance->relation = origin->relation;
	instance->is_untrusted = origin->is_untrusted || (filter && filter->is_untrusted);
	std::tie(instance->has_joins, instance->has_exact_keys, instance->is_final, instance->slice_groups, instance->top) =
		std::tie(origin->has_joins, origin->has_exact_keys, origin->is_final, origin->slice_groups, origin->top);
	instance->held_dimensions = origin->table_lookups.empty() && origin->derived.empty() ? nullptr : tables;
	instance->derived = origin->derived;
	LookupRebinder rebinder(context, origin->settings, *tables);
	if (bool fits = true; origin->ordering) {
		instance->ordering = origin->ordering->Copy();
		instance->ordering->EachExpression([&](Bound &expression) { fits &= rebinder.Rebind(expression); });
		if (!fits) {
			return nullptr;
		}
	}
	for (auto &lookup : origin->table_lookups) {
		if (auto copy = lookup->Copy(); !rebinder.Rebind(copy)) {
			return nullptr;
		}
	}
	TermSplitter splitter(context, *instance, 0, 0);
	vector<Bound> conditions, grouped;
	for (auto source : {filter, static_cast<const EpochAggregate *>(origin.get())}) {
		for (idx_t i = 0; source && i < source->conditions.size(); i++) {
			if (!rebinder.Rebind(conditions.emplace_back(source->conditions[i]->Copy()))) {
				return nullptr;
			}
		}
	}
	if (origin->has_slots) {
		SimplifyConditions(context, conditions);
		Normalize(conditions);
	}
	if (origin->time_column.IsValid()) {
		grouped.push_back(splitter.Column(origin->time_column.GetIndex()));
	}
	splitter.AddFilters(std::move(conditions), grouped);
	for (auto &term : origin->terms) {
		if (term.is_bucket && !(instance->time_column == origin->time_column)) {
			return nullptr;
		}
		if ((term.role == LBX_KEY || term.IsMeasure()) && !instance->AddRebound(term, rebinder)) {
			return nullptr;
		}
	}
	splitter.NoteInputs();
	if (splitter.declined) {
		return nullptr;
	}
	instance->Finish();
	instance->kernel = origin->kernel ? KernelPlan::Of(context, *instance) : nullptr;
	return instance->kernel || !origin->kernel ? instance : nullptr;
}

// `tables` has the rows that the statement sees.
shared_ptr<EpochAggregate> InstantiateOverTable(ClientContext &context, const shared_ptr<EpochAggregate> &origin,
                                                const EpochAggregate *filter, shared_ptr<LiveRows> table,
                                                const shared_ptr<DimensionTables> &tables) {
	auto rows = tables->RowsOf(table);
	for (auto part : {filter, static_cast<const EpochAggregate *>(origin.get())}) {
		if (part && rows->statistics_version > part->table_facts->statistics_version) {
			ThrowOutdated(origin->relation);
		}
	}
	auto viewed = Snapshot::WithFacts(rows, origin->table_facts);
	auto instance = Instantiate(context, origin, filter, viewed, tables);
	if (instance) {
		instance->held_rows = std::move(viewed);
		instance->held_table = std::move(table);
	}
	return instance;
}

shared_ptr<LiveRows> TableOf(const EpochAggregate &origin) {
	auto table = origin.table.lock();
	return table ? table : (ThrowOutdated(origin.relation), nullptr);
}

shared_ptr<EpochAggregate> InstantiateAny(ClientContext &context, const shared_ptr<EpochAggregate> &origin,
                                          const EpochAggregate *filter, const shared_ptr<DimensionTables> &tables) {
	if (origin->derived_input.IsValid()) {
		return Instantiate(context, origin, filter, tables->derived.at(origin->derived_input.GetIndex()), tables);
	}
	return origin->table_facts ? InstantiateOverTable(context, origin, filter, TableOf(*origin), tables)
	                           : Instantiate(context, origin, filter, origin->Dataset(), tables);
}

// Whether the rows that the filter selects are those that the template aggregates.
bool FitTogether(const QueryFacts &statement, const QueryFacts &filter) {
	auto is_same = [](auto &a, auto &b) { return a.numbers.version == b.numbers.version; };
	if (!statement.is_reusable || !filter.is_reusable || statement.is_postgres != filter.is_postgres ||
	    !std::equal(statement.relations.begin(), statement.relations.end(), filter.relations.begin(),
	                filter.relations.end(), is_same)) {
		return false;
	}
	auto &a = *statement.aggregates[0], &b = *filter.aggregates[0];
	return a.relation == b.relation && a.settings_text == b.settings_text;
}

} // namespace

unique_ptr<QueryFacts> InstantiateAll(ClientContext &context, const QueryFacts &statement, const QueryFacts *filter,
                                      bool is_description) {
	if (filter && !FitTogether(statement, *filter)) {
		return nullptr;
	}
	auto facts = make_uniq<QueryFacts>(statement);
	if (filter) {
		facts->depends_on |= filter->depends_on;
		facts->plan = filter->plan.empty() ? "" : facts->plan;
	}
	auto conditions = filter ? filter->aggregates[0].get() : nullptr;
	auto tables =
		make_shared_ptr<DimensionTables>([&context](auto &table) { return ScanContext::Of(context)->Peek(table); });
	for (auto &aggregate : facts->aggregates) {
		bool reads_tables = aggregate->table_facts || !aggregate->table_lookups.empty();
		if (aggregate->IsTemplate() && !(reads_tables && is_description)) {
			aggregate = InstantiateAny(context, aggregate, conditions, tables);
		}
		if (!aggregate) {
			return nullptr;
		}
	}
	NoteAggregates(*facts);
	return facts;
}

vector<Bound> FilledConditions(ClientContext &context, const vector<Bound> &conditions) {
	vector<Bound> filled;
	bool has_slots = false;
	for (auto &condition : conditions) {
		has_slots |= condition->HasParameter();
		FillSlots(filled.emplace_back(condition->Copy()));
	}
	if (has_slots) {
		SimplifyConditions(context, filled);
		Normalize(filled);
	}
	return filled;
}

shared_ptr<EpochAggregate> InstanceOf(ClientContext &context, const shared_ptr<EpochAggregate> &aggregate) {
	if (!aggregate->IsTemplate() && !aggregate->RunsWhole()) {
		return aggregate;
	}
	for (auto &active : FactsState::Of(context)->instances) {
		if (auto instance = active.lock(); instance && instance->origin == aggregate && !aggregate->RunsWhole()) {
			return instance;
		}
	}
	auto tables =
		make_shared_ptr<DimensionTables>([&context](auto &table) { return ScanContext::Of(context)->Scan(table); });
	for (auto number : aggregate->derived) {
		tables->derived[number] = TakeDerivedRows(context, number);
	}
	auto instance = aggregate->lacks_filter ? nullptr : InstantiateAny(context, aggregate, nullptr, tables);
	return instance ? instance : (ThrowOutdated(aggregate->relation), nullptr);
}

// It is called only if DuckDB has bound a template again by itself, as an ordinary statement.
ScalarFunction FilterMarkerFunction() {
	auto refuse = [](DataChunk &, ExpressionState &, Vector &) { ThrowOutdated("of a template"); };
	return ScalarFunction(FILTER_MARKER, {}, LogicalType::BOOLEAN, refuse);
}

} // namespace lbx

using namespace lbx;

void lbx_connection_set_plan_part(duckdb_connection connection, lbx_plan_part part) {
	if (auto state = FactsState::Of(ContextOf(connection))) {
		state->part = part;
	}
}

char *lbx_facts_instantiate(duckdb_connection connection, const lbx_facts *facts, const lbx_facts *filter,
                            bool is_description, lbx_facts **result) {
	auto &context = ContextOf(connection);
	char *message = nullptr;
	// An internal error that reached the transaction would invalidate the instance.
	auto instantiate = [&] {
		try {
			auto made = InstantiateAll(context, *facts->facts, filter ? filter->facts.get() : nullptr, is_description);
			*result = made ? new lbx_facts{std::move(made)} : nullptr;
		} catch (const std::exception &error) {
			duckdb::ErrorData data(error);
			data.ConvertErrorToJSON();
			message = CopyMessage(data.Message());
		}
	};
	auto failure = InTransaction(connection, [&](ClientContext &, duckdb::Catalog &) { instantiate(); });
	return failure ? (free(message), failure) : message;
}

void lbx_facts_activate(duckdb_connection connection, const lbx_facts *facts) {
	auto &aggregates = facts->facts->aggregates;
	FactsState::Of(ContextOf(connection))->instances.assign(aggregates.begin(), aggregates.end());
}
