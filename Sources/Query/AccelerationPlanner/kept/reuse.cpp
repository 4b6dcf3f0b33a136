// When a connection keeps a statement's binding, and when it uses one. The second statement of a shape is kept, so one
// that comes once pays for no copy. The prepared statements that were made from a binding own it, so it goes when the
// caller has evicted the last of them.
#include "Query/AccelerationBasics/facts/facts.hpp"
#include "kept_binding.hpp"
#include "lbx_system.h"

#include "duckdb/catalog/catalog_search_path.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/main/client_data.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t TEXT_BYTES_MAX = 64 << 10, SHAPES_MAX = 1024;
// Of one shape, for literals that are not variable, and for the policies of views.
constexpr idx_t BINDINGS_MAX = 8;
// After so many that did not fit the next statement, such a literal probably never repeats, and only few more are kept.
constexpr idx_t KEPT_MISSES_MAX = 4, MISSES_FOR_EACH_RETRY = 32;

struct KnownShape {
	// The one that was kept last is first.
	vector<weak_ptr<const KeptBinding>> bindings;
	idx_t misses = 0;
};

struct KnownShapes final : ClientContextState {
	static shared_ptr<KnownShapes> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<KnownShapes>("lbx_known_shapes");
	}

	// By a hash. Each binding compares its own text and settings.
	std::unordered_map<size_t, KnownShape> shapes;
};

// What DuckDB binds again after a change of the catalog.
struct StatementOfBinding final : SelectStatement {
	shared_ptr<const KeptBinding> binding;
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
class AskedNames {
public:
	using Names = vector<std::pair<string, string>>;

	explicit AskedNames(Connection &own) : connection(reinterpret_cast<duckdb_connection>(&own)) {
		lbx_connection_note_names(connection);
	}
	AskedNames(const AskedNames &) = delete;
	~AskedNames() { Take(); }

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

class ShapeObserver final : public PreparationObserver {
public:
	ShapeObserver(Connection &connection, const char *sql)
		: connection(connection), context(*connection.context), known(KnownShapes::Of(context)),
		  settings(BindingSettings(context)), text(sql), hash(std::hash<string>()(text.key + settings)) {}

	unique_ptr<PreparedStatement> Reuse() override {
		auto found = known->shapes.find(hash);
		if (found == known->shapes.end()) {
			return nullptr;
		}
		auto &shape = found->second;
		for (auto &entry : shape.bindings) {
			auto binding = entry.lock();
			auto tree = binding && binding->Fits(context, settings, text) ? binding->TreeOf(context, text) : nullptr;
			if (!tree) {
				continue;
			}
			if (auto planned = PrepareFrom(binding, std::move(tree))) {
				shape.misses = 0;
				return planned;
			}
			entry.reset();
			shape.misses = 0;
			break;
		}
		shape.misses++;
		keeps = shape.misses <= KEPT_MISSES_MAX || shape.misses % MISSES_FOR_EACH_RETRY == 0;
		return nullptr;
	}

	void Parsed(SQLStatement &statement) override {
		is_select = statement.type == StatementType::SELECT_STATEMENT && statement.named_param_map.empty();
		asked.reset();
		made = keeps && is_select ? make_shared_ptr<KeptBinding>(settings, text) : nullptr;
		if (made) {
			made->MarkLiterals(*QueryOf(statement));
			asked.emplace(connection);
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
		bool suits = is_select && AnyOperator(*statement.plan, is_large) && KeptBinding::Suits(binder, *statement.plan);
		if (suits) {
			NoteShape();
		} else if (made) {
			// Or each further statement would be bound twice.
			known->shapes.erase(hash);
		}
		if (made && suits) {
			made->KeepPlan(binder, statement, asked->Take());
		}
		// This statement too runs a copy, which has its true positions.
		if (made && !(suits && made->Restore(binder, text, statement))) {
			throw BinderException("the binding cannot be kept");
		}
	}

	void Planned(PreparedStatement &planned) override {
		if (!made) {
			return;
		}
		HandOver(made, made->TreeOf(context, text), planned);
		auto &bindings = known->shapes[hash].bindings;
		auto is_gone = [](auto &binding) { return binding.expired(); };
		bindings.erase(std::remove_if(bindings.begin(), bindings.end(), is_gone), bindings.end());
		bindings.insert(bindings.begin(), weak_ptr<const KeptBinding>(shared_ptr<const KeptBinding>(made)));
		bindings.resize(MinValue<idx_t>(bindings.size(), BINDINGS_MAX));
	}

	bool HasMovedPositions() const override { return made != nullptr; }

private:
	// Null if the ordinary way may succeed.
	unique_ptr<PreparedStatement> PrepareFrom(const shared_ptr<const KeptBinding> &binding,
	                                          unique_ptr<QueryNode> tree) {
		auto facts = FactsState::Of(context);
		auto binds = facts->binds;
		reused = binding.get();
		auto planned =
			PrepareTranslated(connection, EmptySelect(text.sql), binding->is_postgres, binding->reading, this);
		std::tie(reused, facts->binds) = std::tuple(nullptr, binds);
		if (!planned->HasError()) {
			HandOver(binding, std::move(tree), *planned);
			return planned;
		}
		bool has_other_reading =
			DialectState::Of(context)->loses_digits || planned->GetErrorObject().Type() == ExceptionType::INTERNAL;
		return is_outdated || has_other_reading ? nullptr : std::move(planned);
	}

	void HandOver(shared_ptr<const KeptBinding> binding, unique_ptr<QueryNode> tree, PreparedStatement &planned) const {
		auto statement = make_uniq<StatementOfBinding>();
		std::tie(statement->node, statement->query) = std::tuple(std::move(tree), text.sql);
		binding->reading.StoreIn(*statement);
		statement->binding = std::move(binding);
		planned.data->unbound_statement = std::move(statement);
	}

	void NoteShape() {
		if (known->shapes.size() >= SHAPES_MAX && !known->shapes.count(hash)) {
			auto is_kept = [](auto &binding) { return !binding.expired(); };
			for (auto own = known->shapes.begin(); own != known->shapes.end();) {
				auto &bindings = own->second.bindings;
				own =
					std::any_of(bindings.begin(), bindings.end(), is_kept) ? std::next(own) : known->shapes.erase(own);
			}
		}
		known->shapes.try_emplace(hash);
	}

	Connection &connection;
	ClientContext &context;
	const shared_ptr<KnownShapes> known;
	const string settings;
	const TextShape text;
	const size_t hash;
	bool keeps = false, is_select = false, is_outdated = false;
	// At most one of them is set: the binding that this statement uses, or the one that is made of it.
	const KeptBinding *reused = nullptr;
	shared_ptr<KeptBinding> made;
	std::optional<AskedNames> asked;
};

// With acceleration off a statement is the reference for the others.
unique_ptr<PreparationObserver> ObserveShape(Connection &connection, const char *sql) {
	auto &context = *connection.context;
	auto state = FactsState::Of(context);
	auto dialect = DialectState::Of(context);
	if (!state || !state->admit || state->declares || state->extraction || state->options.traces ||
	    dialect->dialect == LBX_DIALECT_NONE || dialect->connection->drafts || strlen(sql) > TEXT_BYTES_MAX) {
		return nullptr;
	}
	return make_uniq<ShapeObserver>(connection, sql);
}

const bool is_observer_linked = (observe_preparation = ObserveShape);

} // namespace

} // namespace lbx
