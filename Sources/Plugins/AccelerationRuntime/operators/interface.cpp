// The C interface of lbx_acceleration.h.
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/AccelerationBasics/lookups/outer_classes.hpp"
#include "Plugins/AccelerationBasics/terms/pairs.hpp"
#include "nested_terms.hpp"
#include "operators.hpp"
#include "../stages/stages.hpp"
#include "step_runner.hpp"

#include "duckdb/common/types/blob.hpp"
#include "duckdb/parser/parsed_data/create_aggregate_function_info.hpp"
#include "duckdb/parser/parsed_data/create_scalar_function_info.hpp"
#include "duckdb/parser/parsed_data/create_table_function_info.hpp"

using namespace lbx;
using namespace duckdb;

static vector<AggregateFunction> PlannerAggregates() {
	return {MergeCatalogFunction(), CollectorCatalogFunction(), ModeFunction()};
}

static vector<ScalarFunction> PlannerScalars() {
	auto scalars = ListPathFunctions();
	scalars.insert(scalars.end(),
	               {FilterMarkerFunction(), FinishCatalogFunction(), SortPrefixFunction(), ClassCatalogFunction()});
	for (auto &function : PairFunctions()) {
		scalars.push_back(std::move(function));
	}
	return scalars;
}

bool lbx::IsPlannerFunction(const string &name) {
	static const auto names = [] {
		unordered_set<string> all;
		for (auto &function : PlannerAggregates()) {
			all.insert(function.name);
		}
		for (auto &function : PlannerScalars()) {
			all.insert(function.name);
		}
		return all;
	}();
	return names.count(name);
}

char *lbx_acceleration_install(duckdb_connection connection) {
	return InTransaction(connection, [](ClientContext &context, Catalog &catalog) {
		for (auto function : {PartialSourceFunction(), OrderedSourceFunction(), EstimateFunction()}) {
			CreateTableFunctionInfo info(std::move(function));
			info.on_conflict = OnCreateConflict::IGNORE_ON_CONFLICT;
			catalog.CreateTableFunction(context, info);
		}
		for (auto &function : PlannerAggregates()) {
			CreateAggregateFunctionInfo info(std::move(function));
			info.on_conflict = OnCreateConflict::IGNORE_ON_CONFLICT;
			catalog.CreateFunction(context, info);
		}
		for (auto &function : PlannerScalars()) {
			CreateScalarFunctionInfo info(std::move(function));
			info.on_conflict = OnCreateConflict::IGNORE_ON_CONFLICT;
			catalog.CreateFunction(context, info);
		}
	});
}

void lbx_connection_set_admission(duckdb_connection connection, lbx_admit admit, void *context, bool declares) {
	auto state = ContextOf(connection).registered_state->GetOrCreate<FactsState>(FactsState::KEY);
	state->declares = declares;
	state->admit = admit;
	state->admit_context = context;
}

void lbx_connection_set_kernels(duckdb_connection connection, const lbx_kernels *kernels) {
	auto &states = *ContextOf(connection).registered_state;
	states.Remove(Kernels::KEY);
	if (kernels) {
		states.Insert(Kernels::KEY, make_shared_ptr<Kernels>(*kernels));
	}
}

lbx_aggregate_view lbx_aggregate_read(const lbx_aggregate *handle) {
	auto &own = *handle->aggregate;
	auto day = own.time_term < 0 ? 0 : TicksPerDay(own.terms[own.time_term].Type());
	return {own.dataset.c_str(),
	        own.relation.c_str(),
	        own.settings_text.c_str(),
	        own.terms.size(),
	        own.time_term,
	        day,
	        own.range,
	        own.slices.data(),
	        own.slices.size(),
	        own.has_joins,
	        own.kernel != nullptr,
	        own.slice_groups,
	        own.held_table ? own.held_table->Context() : nullptr,
	        own.is_final || own.RunsWhole()};
}

lbx_term lbx_aggregate_term(const lbx_aggregate *handle, size_t index) {
	auto &term = handle->aggregate->terms[index];
	auto &signature = term.lasting_signature.empty() ? term.signature : term.lasting_signature;
	return {term.role, signature.c_str(), term.columns.data(), term.columns.size(), term.grain, term.is_opaque};
}

static void HideConstants(Bound &expression) {
	if (ConstantOf(*expression)) {
		expression = make_uniq<BoundReferenceExpression>("?", expression->return_type, 0);
	} else if (!ColumnOf(*expression)) {
		expression->ClearAlias();
		ExpressionIterator::EnumerateChildren(*expression, HideConstants);
	}
}

char *lbx_aggregate_label(const lbx_aggregate *handle, size_t term) {
	if (auto &statistic = handle->aggregate->terms[term].statistic) {
		return CopyMessage(statistic->function + "()");
	}
	auto expression = handle->aggregate->terms[term].expression->Copy();
	HideConstants(expression);
	return CopyMessage(expression->ToString());
}

// In Base64: a byte for the role, then the expression in DuckDB's serialization.
char *lbx_aggregate_store(const lbx_aggregate *handle, size_t index) {
	auto &term = handle->aggregate->terms[index];
	try {
		MemoryStream stream(Allocator::DefaultAllocator());
		stream.Write<uint8_t>(term.IsMeasure() ? term.role : LBX_KEY);
		WriteObject(stream, *term.expression);
		string_t bytes(const_char_ptr_cast(stream.GetData()), stream.GetPosition());
		return IsPortable(*term.expression) && !term.is_private ? CopyMessage(Blob::ToBase64(bytes)) : nullptr;
	} catch (const std::exception &) {
		return nullptr;
	}
}

static Step StepOf(const lbx_step &step) {
	return {step.cached ? step.cached->partial : nullptr,
	        step.rollup ? step.rollup->snapshot : nullptr,
	        step.first_row,
	        step.rows,
	        step.range,
	        step.is_merged,
	        step.is_kernel};
}

void lbx_aggregate_assign(lbx_aggregate *handle, const lbx_step *steps, size_t count, uint64_t retained_bytes_max,
                          bool wants_steps) {
	auto assignment = make_shared_ptr<Assignment>();
	std::transform(steps, steps + count, std::back_inserter(assignment->steps), StepOf);
	assignment->results.resize(count + 1);
	assignment->bytes_left = retained_bytes_max;
	assignment->wants_steps = wants_steps;
	handle->aggregate->Assign(std::move(assignment));
}

void lbx_aggregate_collect(lbx_aggregate *handle, lbx_partial **results, size_t count) {
	auto assignment = handle->aggregate->Assigned();
	handle->aggregate->Assign(nullptr);
	if (!assignment || assignment->results.size() != count) {
		return;
	}
	std::lock_guard<std::mutex> guard(assignment->lock);
	assignment->bytes_left = 0;
	for (idx_t i = 0; i < count; i++) {
		results[i] = assignment->results[i] ? new lbx_partial{std::move(assignment->results[i])} : nullptr;
	}
}

static char *WithSettings(duckdb_connection connection, const string &text,
                          const std::function<void(ClientContext &)> &body) {
	try {
		auto settings = ExpressionSettings::Parse(text);
		auto dialect = DialectState::Of(ContextOf(connection));
		dialect->dialect = settings.is_postgres ? LBX_DIALECT_POSTGRES : LBX_DIALECT_DUCKDB;
		dialect->prepares_postgres = settings.is_postgres;
		dialect->order = lbx_day_order(settings.day_order);
		if (ExpressionSettings::Of(ContextOf(connection)).zone != settings.zone) {
			auto set = reinterpret_cast<Connection *>(connection)
			               ->Query("SET TimeZone = " + Value(settings.zone).ToSQLString());
			if (set->HasError()) {
				set->ThrowError();
			}
		}
	} catch (const std::exception &error) {
		return CopyMessage(ErrorData(error).Message());
	}
	return InTransaction(connection, [&](ClientContext &context, Catalog &) { body(context); });
}

// Columns are found by name, since others may have been added or dropped.
static Bound BindColumn(const Snapshot &dataset, const BoundColumnRefExpression &column) {
	for (idx_t i = 0; i < dataset.ColumnCount(); i++) {
		if (dataset.names[i] == column.GetAlias() && dataset.types[i] == column.return_type) {
			return make_uniq<BoundColumnRefExpression>(column.GetAlias(), dataset.types[i], ColumnBinding(0, i));
		}
	}
	throw BinderException("the dataset has no column \"%s\" of type %s", column.GetAlias(),
	                      column.return_type.ToString());
}

char *lbx_aggregate_define(duckdb_connection connection, const lbx_snapshot *dataset, const lbx_definition *definition,
                           lbx_aggregate **result) {
	return WithSettings(connection, definition->settings, [&](ClientContext &context) {
		auto aggregate =
			make_shared_ptr<EpochAggregate>(dataset->snapshot, ExpressionSettings::Parse(definition->settings));
		StoredTerms terms;
		for (idx_t i = 0; i < definition->term_count; i++) {
			auto bytes = Blob::FromBase64(string_t(definition->terms[i]));
			MemoryStream stream(data_ptr_cast(bytes.data()), bytes.size());
			auto role = lbx_role(stream.Read<uint8_t>());
			auto expression = ReadObject<Expression>(stream, context);
			ReplaceColumns(expression, [&](auto &column) { return BindColumn(*dataset->snapshot, column); });
			if (i == 0 && definition->bucket > 0) {
				aggregate->time_column = expression->Cast<BoundColumnRefExpression>().binding.column_index;
				aggregate->time_term = aggregate->Add(LBX_COLUMN, expression->Copy());
				aggregate->AddBucket(std::move(expression), definition->bucket);
			} else {
				terms.emplace_back(role, std::move(expression));
			}
		}
		AddStoredTerms(context, *aggregate, std::move(terms));
		aggregate->Finish();
		*result = new lbx_aggregate{std::move(aggregate)};
	});
}

char *lbx_aggregate_compute(duckdb_connection connection, const lbx_aggregate *handle, const lbx_step *given,
                            uint64_t groups_max, lbx_partial **result) {
	return WithSettings(connection, handle->aggregate->settings_text, [&](ClientContext &context) {
		auto step = StepOf(*given);
		auto partial = StepRunner(context, *handle->aggregate, step.rollup).Run(step, groups_max);
		*result = partial ? new lbx_partial{std::move(partial)} : nullptr;
	});
}

void lbx_aggregate_release(lbx_aggregate *handle) {
	delete handle;
}

uint64_t lbx_partial_bytes(const lbx_partial *handle) {
	return handle->partial->bytes;
}

duckdb_data_chunk lbx_partial_rows(const lbx_partial *handle) {
	return reinterpret_cast<duckdb_data_chunk>(&handle->partial->rows);
}

void lbx_partial_release(lbx_partial *handle) {
	delete handle;
}
