// When a shape keeps a statement's binding, and when it uses one (lbx_kept.h). Its second bind is kept, so a statement
// that comes once pays for no copy.
#include "reuse.hpp"
#include "Plugins/AccelerationBasics/facts/facts.hpp"
#include "Plugins/DuckDBPostgres/functions/time/statement_start.hpp"
#include "kept_binding.hpp"
#include "lbx_system.h"

#include "duckdb/catalog/catalog_search_path.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/main/client_data.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"

struct lbx_shape {
	// The one that was kept last is first.
	lbx::vector<lbx::weak_ptr<const lbx::KeptBinding>> bindings;
	// Binds in a row that none has fitted.
	idx_t misses = 0;
	// One of its statements could have been kept.
	bool suits = false;
};

struct lbx_shaped_text {
	lbx_shape &shape;
	const lbx::ShapedText text;
	// Those that it has used, the last one first. An optional filter needs one for NULL, and one for other values.
	lbx::vector<lbx::shared_ptr<const lbx::KeptBinding>> bindings;
	bool was_copied = false;
};

namespace lbx {
using namespace duckdb;

namespace {

// Of one shape, for values that are not variable, and for the policies of views.
constexpr idx_t BINDINGS_MAX = 8, BINDINGS_OF_TEXT_MAX = 4;
// After so many that did not fit the next statement, such a value probably never repeats, and only few more are kept.
constexpr idx_t KEPT_MISSES_MAX = 4, MISSES_FOR_EACH_RETRY = 32;

struct CurrentText final : ClientContextState {
	static shared_ptr<CurrentText> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<CurrentText>("lbx_shaped_text");
	}

	duckdb_connection connection = nullptr;
	lbx_shaped_text *text = nullptr;
};

string BindingSettings(ClientContext &context) {
	auto dialect = DialectState::Of(context);
	auto text = CatalogSearchEntry::ListToString(ClientData::Get(context).catalog_search_path->Get());
	auto add = [&](const string &part) { text.append(1, '\0').append(part); };
	for (auto name : {"TimeZone", "Calendar"}) {
		Value value;
		add(context.TryGetCurrentSetting(name, value) ? value.ToString() : "");
	}
	for (auto &[name, value] : ClientConfig::GetConfig(context).user_variables) {
		add(name + "=" + value.ToString());
	}
	add(to_string(dialect->dialect) + " " + to_string(dialect->order));
	add(string(const_char_ptr_cast(dialect->likeness.data()), sizeof(dialect->likeness)));
	return text;
}

// It stands in for the statement until the binder has ended.
unique_ptr<SQLStatement> EmptySelect(const string &sql) {
	auto node = make_uniq<SelectNode>();
	node->select_list.push_back(make_uniq<ConstantExpression>(Value::BOOLEAN(true)));
	node->from_table = make_uniq<EmptyTableRef>();
	auto statement = make_uniq<SelectStatement>();
	std::tie(statement->node, statement->query) = std::tuple(std::move(node), sql);
	return std::move(statement);
}

// The names that a statement asks for while this lives (named.hpp).
class ReferencedObjects {
public:
	using Names = vector<std::pair<string, string>>;

	explicit ReferencedObjects(duckdb_connection connection) : connection(connection) {
		lbx_connection_note_names(connection);
	}
	ReferencedObjects(const ReferencedObjects &) = delete;
	~ReferencedObjects() { Take(); }

	Names Take() {
		Names names;
		if (auto own = std::exchange(connection, nullptr)) {
			lbx_connection_take_names(own, &names, [](void *list, const char *schema, const char *name) {
				static_cast<Names *>(list)->emplace_back(schema, name);
			});
		}
		return names;
	}

private:
	duckdb_connection connection;
};

bool IsSameReading(CautiousReading a, CautiousReading b) {
	return std::tie(a.widens, a.guards_branches, a.guards_correlations) ==
	       std::tie(b.widens, b.guards_branches, b.guards_correlations);
}

// One bind of a text: a copy of a kept binding, or else DuckDB's, which it may keep.
class ShapeObserver final : public PreparationObserver {
public:
	// `text` is the owner's, with the values of its parameters.
	ShapeObserver(duckdb_connection connection, lbx_shaped_text &owner, ShapedText text)
		: connection(connection), context(ContextOf(connection)), owner(owner), shape(owner.shape),
		  settings(BindingSettings(context)), text(std::move(text)) {
		owner.was_copied = false;
	}

	unique_ptr<PreparedStatement> Reuse() override {
		unique_ptr<QueryNode> tree;
		auto binding =
			Find([&](const KeptBinding &own) { return own.HasTree() && (tree = own.TreeOf(context, text)); });
		auto planned = binding ? PrepareCopy(*binding, std::move(tree)) : nullptr;
		CountAttempt(binding, planned != nullptr);
		return planned;
	}

	// The same for a statement that was prepared. Null if it must be bound without this observer.
	unique_ptr<Planner> BindPrepared(const SQLStatement &translated, const ParameterValues &values) {
		auto reading = CautiousReading::Of(translated);
		auto binding = Find([&](const KeptBinding &own) {
			bool was_last = !owner.bindings.empty() && &own == owner.bindings[0].get();
			return IsSameReading(own.reading, reading) && (was_last || !own.HasTree() || own.TreeOf(context, text));
		});
		auto planner = binding ? BindCopy(*binding) : nullptr;
		if (CountAttempt(binding, planner != nullptr); planner) {
			return planner;
		}
		auto statement = translated.Copy();
		auto marked_values = values;
		if (BeginBind(statement->type == StatementType::SELECT_STATEMENT); made) {
			made->reading = reading;
			made->MarkParameters(*QueryOf(*statement), marked_values);
		}
		planner = ObservedPlan(std::move(statement), std::move(marked_values));
		if (planner && made) {
			Keep();
		}
		return planner;
	}

	void Parsed(SQLStatement &statement) override {
		if (BeginBind(statement.type == StatementType::SELECT_STATEMENT && statement.named_param_map.empty()); made) {
			made->MarkLiterals(*QueryOf(statement));
		}
	}

	void Translated(SQLStatement &statement, bool is_postgres, CautiousReading reading) override {
		if (made) {
			made->KeepTree(*QueryOf(statement), is_postgres, reading);
		}
	}

	void Bound(Binder &binder, BoundStatement &statement) override {
		if (reused) {
			if ((is_outdated = !reused->Restore(binder, text, statement))) {
				throw BinderException("a definition has changed");
			}
			return;
		}
		auto is_large = [](LogicalOperator &op) { return ScanOf(op) && ScanOf(op)->IsAccelerated(); };
		// The binder computes LIMIT and the arguments of functions, and must not have found the clock in any.
		bool is_timeless =
			!made || (clock_reads == ClockReadsOfThread() && KeptBinding::RevealClock(binder, *statement.plan));
		bool suits = is_select && is_timeless && AnyOperator(*statement.plan, is_large) &&
		             KeptBinding::Suits(binder, *statement.plan);
		// After one that was marked in vain, or each further statement would be bound twice.
		shape.suits = suits || (shape.suits && !made);
		if (made && suits) {
			made->KeepPlan(binder, statement, asked->Take());
		}
		// This statement too runs a copy, which has its true positions.
		if (made && !(suits && made->Restore(binder, text, statement))) {
			throw BinderException("the binding cannot be kept");
		}
	}

	void Planned(PreparedStatement &planned) override {
		if (made) {
			SetTree(planned, made->TreeOf(context, text), made->reading);
			Keep();
		}
	}

	bool HasMovedPositions() const override { return made != nullptr; }

private:
	using Binding = shared_ptr<const KeptBinding>;

	Binding Find(const std::function<bool(const KeptBinding &)> &is_usable) const {
		for (auto &entry : shape.bindings) {
			if (auto binding = entry.lock(); binding && binding->Fits(context, settings, text) && is_usable(*binding)) {
				return binding;
			}
		}
		return nullptr;
	}

	// `found` is null if no binding has fitted. One that has failed is forgotten.
	void CountAttempt(const Binding &found, bool has_served) {
		if ((owner.was_copied = has_served)) {
			shape.misses = 0;
			return NoteUse(found);
		}
		auto is_gone = [&](auto &binding) { return binding.expired() || binding.lock() == found; };
		shape.bindings.erase(std::remove_if(shape.bindings.begin(), shape.bindings.end(), is_gone),
		                     shape.bindings.end());
		shape.misses = found ? 1 : shape.misses + shape.suits;
		keeps = shape.suits && (shape.misses <= KEPT_MISSES_MAX || shape.misses % MISSES_FOR_EACH_RETRY == 0);
	}

	void BeginBind(bool is_plain_select) {
		std::tie(is_select, clock_reads) = std::tuple(is_plain_select, ClockReadsOfThread());
		asked.reset();
		if ((made = keeps && is_select ? make_shared_ptr<KeptBinding>(settings, text) : nullptr)) {
			asked.emplace(connection);
		}
	}

	void NoteUse(const Binding &binding) {
		auto &used = owner.bindings;
		used.erase(std::remove(used.begin(), used.end(), binding), used.end());
		used.insert(used.begin(), binding);
		used.resize(MinValue<idx_t>(used.size(), BINDINGS_OF_TEXT_MAX));
	}

	void Keep() {
		NoteUse(made);
		shape.bindings.insert(shape.bindings.begin(), weak_ptr<const KeptBinding>(owner.bindings[0]));
		shape.bindings.resize(MinValue<idx_t>(shape.bindings.size(), BINDINGS_MAX));
	}

	// Runs `bind` of an empty statement, whose plan is then replaced. That does not count as a bind.
	template <class BIND>
	auto WithCopyOf(const KeptBinding &binding, BIND bind) {
		auto facts = FactsState::Of(context);
		auto binds = facts->binds;
		reused = &binding;
		auto result = bind(EmptySelect(text.sql));
		std::tie(reused, facts->binds) = std::tuple(nullptr, binds);
		return result;
	}

	// Null if the ordinary way may succeed.
	unique_ptr<PreparedStatement> PrepareCopy(const KeptBinding &binding, unique_ptr<QueryNode> tree) {
		auto planned = WithCopyOf(binding, [&](unique_ptr<SQLStatement> empty) {
			auto &own = *reinterpret_cast<Connection *>(connection);
			return PrepareTranslated(own, std::move(empty), binding.is_postgres, binding.reading, this);
		});
		if (!planned->HasError()) {
			SetTree(*planned, std::move(tree), binding.reading);
			return planned;
		}
		bool has_other_reading =
			DialectState::Of(context)->loses_digits || planned->GetErrorObject().Type() == ExceptionType::INTERNAL;
		return is_outdated || has_other_reading ? nullptr : std::move(planned);
	}

	unique_ptr<Planner> BindCopy(const KeptBinding &binding) {
		return WithCopyOf(binding, [&](unique_ptr<SQLStatement> empty) { return ObservedPlan(std::move(empty), {}); });
	}

	// Null after an error, which a bind without marks may not have, and tells with its true position.
	unique_ptr<Planner> ObservedPlan(unique_ptr<SQLStatement> statement, ParameterValues values) {
		auto planner = make_uniq<Planner>(context);
		planner->parameter_data = std::move(values);
		ObserveNextBind(context, this);
		try {
			planner->CreatePlan(std::move(statement));
		} catch (const std::exception &) {
			planner->plan = nullptr;
		}
		ObserveNextBind(context, nullptr);
		return planner->plan && planner->properties.bound_all_parameters ? std::move(planner) : nullptr;
	}

	// What DuckDB binds again after a change of the catalog.
	void SetTree(PreparedStatement &planned, unique_ptr<QueryNode> tree, CautiousReading reading) const {
		auto statement = make_uniq<SelectStatement>();
		std::tie(statement->node, statement->query) = std::tuple(std::move(tree), text.sql);
		reading.StoreIn(*statement);
		planned.data->unbound_statement = std::move(statement);
	}

	const duckdb_connection connection;
	ClientContext &context;
	lbx_shaped_text &owner;
	lbx_shape &shape;
	const string settings;
	const ShapedText text;
	bool keeps = false, is_select = false, is_outdated = false;
	uint64_t clock_reads = 0;
	// At most one of them is set: the binding that this statement uses, or the one that is made of it.
	const KeptBinding *reused = nullptr;
	shared_ptr<KeptBinding> made;
	std::optional<ReferencedObjects> asked;
};

// With acceleration off a statement is the reference for the others.
unique_ptr<ShapeObserver> ObserverOfText(ClientContext &context, const ParameterValues &values) {
	auto current = CurrentText::Of(context);
	auto state = FactsState::Of(context);
	auto dialect = DialectState::Of(context);
	if (!current->text || !state || !state->admit || state->declares || state->extraction || state->options.traces ||
	    dialect->dialect == LBX_DIALECT_NONE || dialect->connection->drafts) {
		return nullptr;
	}
	auto text = current->text->text;
	return text.SetParameters(values) ? make_uniq<ShapeObserver>(current->connection, *current->text, std::move(text))
	                                  : nullptr;
}

// A text with parameters is followed only once they have values.
unique_ptr<PreparationObserver> ObserveShape(Connection &connection, const char *sql) {
	auto current = CurrentText::Of(*connection.context)->text;
	return current && current->text.sql == sql ? ObserverOfText(*connection.context, {}) : nullptr;
}

const bool is_observer_linked = (observe_preparation = ObserveShape);

} // namespace

unique_ptr<Planner> BindWithValues(ClientContext &context, const SQLStatement &translated,
                                   const ParameterValues &values) {
	if (auto observer = ObserverOfText(context, values)) {
		if (auto planner = observer->BindPrepared(translated, values)) {
			return planner;
		}
	}
	auto planner = make_uniq<Planner>(context);
	planner->parameter_data = values;
	planner->CreatePlan(translated.Copy());
	return planner;
}

} // namespace lbx

using namespace lbx;

lbx_shape *lbx_shape_create(void) {
	return new lbx_shape();
}

void lbx_shape_release(lbx_shape *shape) {
	delete shape;
}

lbx_shaped_text *lbx_shaped_text_create(lbx_shape *shape, const char *sql, const lbx_value_place *places,
                                        size_t count) {
	return new lbx_shaped_text{*shape, ShapedText(sql, places, count)};
}

void lbx_shaped_text_release(lbx_shaped_text *text) {
	delete text;
}

bool lbx_shaped_text_was_copied(const lbx_shaped_text *text) {
	return text->was_copied;
}

void lbx_connection_set_shaped_text(duckdb_connection connection, lbx_shaped_text *text) {
	auto current = CurrentText::Of(ContextOf(connection));
	std::tie(current->connection, current->text) = std::tuple(connection, text);
}

bool lbx_connection_take_statement_start_read(duckdb_connection connection) {
	auto &states = *ContextOf(connection).registered_state;
	bool was_read = states.Get<duckdb::ClientContextState>(STATEMENT_START_READ_KEY) != nullptr;
	states.Remove(STATEMENT_START_READ_KEY);
	return was_read;
}

void lbx_prepared_keep_moment(duckdb_prepared_statement statement) {
	auto &wrapper = *reinterpret_cast<duckdb::PreparedStatementWrapper *>(statement);
	wrapper.statement->data->properties.always_require_rebind = false;
}
