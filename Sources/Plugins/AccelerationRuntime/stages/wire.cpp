// What crosses between workers, and what may.
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/AccelerationBasics/plan/fixed_errors.hpp"
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"
#include "Plugins/DuckDBScan/rerun.hpp"
#include "../reruns/reruns.hpp"
#include "stages.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"

namespace lbx {

using namespace duckdb;

void WriteChunk(MemoryStream &stream, DataChunk &chunk) {
	stream.Write<uint8_t>(1);
	WriteObject(stream, chunk);
}

void EndRows(MemoryStream &stream) {
	stream.Write<uint8_t>(0);
}

bool ReadChunk(MemoryStream &stream, DataChunk &chunk) {
	if (stream.Read<uint8_t>() == 0) {
		return false;
	}
	chunk.Destroy();
	BinaryDeserializer reader(stream);
	reader.Begin();
	chunk.Deserialize(reader);
	reader.End();
	return true;
}

void WriteSettings(MemoryStream &stream, ClientContext &context, RequestKind kind, bool is_postgres) {
	Value zone, rows_max;
	context.TryGetCurrentSetting("TimeZone", zone);
	ClientConfig::GetConfig(context).GetUserVariable(ScanBudget::VARIABLE, rows_max);
	BinarySerializer writer(stream);
	writer.Begin();
	writer.WriteProperty(100, "engine", string(DuckDB::LibraryVersion()));
	writer.WriteProperty(101, "zone", zone);
	writer.WriteProperty(102, "rows_max", rows_max);
	writer.WriteProperty(103, "day_order", uint8_t(DialectState::Of(context)->order));
	writer.WritePropertyWithDefault(104, "postgres", is_postgres, false);
	writer.WriteProperty(105, "kind", uint8_t(kind));
	writer.WritePropertyWithDefault(106, "rerun", IsRerun(context), false);
	writer.WriteProperty(107, "untrusted", HasAnyRowPolicy(context) && !HasTrustedSQL(context));
	writer.End();
}

RequestKind ApplySettings(MemoryStream &stream, Connection &connection, bool is_build) {
	BinaryDeserializer reader(stream);
	reader.Begin();
	auto engine = reader.ReadProperty<string>(100, "engine");
	if (engine != DuckDB::LibraryVersion()) {
		throw InvalidInputException("LBX-5004: the stage was planned by DuckDB %s\nBring all workers to one release.",
		                            engine);
	}
	Value zone = reader.ReadProperty<Value>(101, "zone"), own_zone;
	connection.context->TryGetCurrentSetting("TimeZone", own_zone);
	if (zone.ToString() != own_zone.ToString()) {
		auto set = connection.Query("SET TimeZone = " + zone.ToSQLString());
		if (set->HasError()) {
			set->ThrowError();
		}
	}
	auto rows_max = reader.ReadProperty<Value>(102, "rows_max");
	ClientConfig::GetConfig(*connection.context).SetUserVariable(ScanBudget::VARIABLE, is_build ? Value() : rows_max);
	auto dialect = DialectState::Of(*connection.context);
	dialect->order = lbx_day_order(reader.ReadProperty<uint8_t>(103, "day_order"));
	bool is_postgres = reader.ReadPropertyWithExplicitDefault(104, "postgres", false);
	dialect->dialect = is_postgres ? LBX_DIALECT_TRANSLATED : LBX_DIALECT_DUCKDB;
	auto kind = RequestKind(reader.ReadProperty<uint8_t>(105, "kind"));
	if (bool is_rerun = reader.ReadPropertyWithExplicitDefault(106, "rerun", false); !is_build) {
		SetRerunStage(*connection.context, is_rerun);
	}
	bool is_untrusted = reader.ReadProperty<bool>(107, "untrusted");
	if (auto state = FactsState::Of(*connection.context)) {
		// A part says which of its relations are restricted.
		state->is_untrusted_stage = is_untrusted && kind != RequestKind::PART;
	}
	reader.End();
	return kind;
}

// A type of the dialect itself, whose casts and functions every holder has.
static bool IsOfDialect(const LogicalType &type) {
	return type.GetAlias() == "jsonb" ||
	       (type.id() == LogicalTypeId::BLOB && StringUtil::StartsWith(type.GetAlias(), "open_"));
}

static bool IsOfEngine(const LogicalType &type) {
	return !type.HasAlias() || type.IsJSONType();
}

// In PostgreSQL's dialect, passes change casts of enums, and between texts and times. A holder runs no pass.
static bool CastsAlike(const BoundCastExpression &cast) {
	auto is_foreign = [](const LogicalType &type) {
		return type.id() == LogicalTypeId::ENUM || !(IsOfEngine(type) || IsOfDialect(type));
	};
	return IsPortable(cast) && !TypeVisitor::Contains(cast.return_type, is_foreign) &&
	       !TypeVisitor::Contains(cast.child->return_type, is_foreign);
}

// A holder binds calls and casts anew, by their names, in the statement's dialect and without the session.
static bool BindsAlike(ClientContext &context, const Expression &expression, bool is_translated) {
	auto is_at_holders = [](const auto &function) {
		// Of the planner's functions, only the pair of arg_min and arg_max is computed from a holder's rows alone.
		return !function.function_info && (function.name == "lbx_pair" || !IsPlannerFunction(function.name));
	};
	bool is_alike = true;
	// The passes put most aggregates and windows over the dialect's types in by hand.
	bool takes_dialect_types = true;
	switch (expression.GetExpressionClass()) {
	case ExpressionClass::BOUND_FUNCTION: {
		auto body = LambdaOf(expression);
		is_alike = is_at_holders(expression.Cast<BoundFunctionExpression>().function) &&
		           (!body || BindsAlike(context, *body, is_translated));
		break;
	}
	case ExpressionClass::BOUND_AGGREGATE: {
		auto &function = expression.Cast<BoundAggregateExpression>().function;
		is_alike = is_at_holders(function);
		static const unordered_set<string> of_catalog{"first", "count", "sum", "min", "max"};
		takes_dialect_types = !is_translated || of_catalog.count(function.name);
		break;
	}
	case ExpressionClass::BOUND_WINDOW: {
		auto &aggregate = expression.Cast<BoundWindowExpression>().aggregate;
		is_alike = !aggregate || is_at_holders(*aggregate);
		takes_dialect_types = !is_translated;
		break;
	}
	case ExpressionClass::BOUND_CAST:
		is_alike =
			CastsAlike(expression.Cast<BoundCastExpression>()) || !DialectState::Of(context)->IsPostgres(context);
		break;
	default:
		break;
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
		bool is_known = IsOfEngine(child.return_type) || (takes_dialect_types && IsOfDialect(child.return_type));
		is_alike = is_alike && is_known && BindsAlike(context, child, is_translated);
	});
	return is_alike;
}

// The time zone and the order of dates need no declaration, and travel with the stage.
static bool ReadsState(const Expression &expression) {
	return StateDependenciesOf(expression) || expression.IsVolatile() || expression.HasParameter();
}

static unique_ptr<Expression> WrittenAndRead(ClientContext &context, const Expression &expression) {
	StageSerialization serialization;
	try {
		MemoryStream stream(Allocator::Get(context));
		WriteObject(stream, expression);
		stream.Rewind();
		auto copy = ReadObject<Expression>(stream, context);
		return copy->GetExpressionClass() == expression.GetExpressionClass() &&
		               copy->return_type == expression.return_type
		           ? std::move(copy)
		           : nullptr;
	} catch (const Exception &) {
		return nullptr;
	}
}

unique_ptr<Expression> Shipped(ClientContext &context, const Expression &expression) {
	bool is_alike = !ReadsState(expression) && BindsAlike(context, expression, true);
	auto copy = is_alike ? WrittenAndRead(context, expression) : nullptr;
	auto is_of_dialect = [](const Bound &argument) { return IsOfDialect(argument->return_type); };
	if (copy && expression.GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE) {
		auto &call = expression.Cast<BoundAggregateExpression>();
		bool is_own = std::any_of(call.children.begin(), call.children.end(), is_of_dialect) &&
		              call.function.name != "first" && call.function.name != "count";
		// The engine's functions of these names would take the bytes of such a value for the value.
		return is_own && copy->Cast<BoundAggregateExpression>().function != call.function ? nullptr : std::move(copy);
	}
	return copy;
}

// A holder's passes read such a text as this worker's would, unless it names the clock.
static bool IsTimeLiteral(const Expression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST || !TicksPerDay(expression.return_type)) {
		return false;
	}
	auto &operand = *expression.Cast<BoundCastExpression>().child;
	if (!ConstantOf(operand)) {
		return false;
	}
	auto text = StringUtil::Lower(ConstantOf(operand)->ToString());
	auto words = {"now", "today", "tomorrow", "yesterday"};
	return std::none_of(words.begin(), words.end(), [&](auto word) { return StringUtil::Contains(text, word); });
}

// Replaces by constants what means the same at a holder, although the tests for a translated plan refuse it.
static void HideKnownCalls(Bound &expression) {
	if (IsTimeLiteral(*expression) || RaisesFixedError(*expression) || IsClockCall(*expression)) {
		expression = make_uniq<BoundConstantExpression>(Value(expression->return_type));
	}
	ExpressionIterator::EnumerateChildren(*expression, HideKnownCalls);
}

bool IsClockCall(const Expression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION &&
	       expression.Cast<BoundFunctionExpression>().children.empty() && expression.IsFoldable() &&
	       !expression.IsConsistent();
}

bool CanShipBound(ClientContext &context, const Expression &expression) {
	if (ColumnOf(expression)) {
		return !StateDependenciesOf(expression);
	}
	auto own = expression.Copy();
	HideKnownCalls(own);
	if (ReadsState(*own) || !BindsAlike(context, *own, false)) {
		return false;
	}
	auto copy = WrittenAndRead(context, *own);
	return copy && (own->GetExpressionClass() != ExpressionClass::BOUND_AGGREGATE ||
	                copy->Cast<BoundAggregateExpression>().function == own->Cast<BoundAggregateExpression>().function);
}

bool CanShip(ClientContext &context, const Expression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF || Shipped(context, expression);
}

string WhyNotShipped(ClientContext &context, const Expression &expression,
                     bool (*can_ship)(ClientContext &, const Expression &)) {
	string inner;
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
		if (inner.empty() && !can_ship(context, child)) {
			inner = WhyNotShipped(context, child, can_ship);
		}
	});
	auto cause =
		ReadsState(expression) ? "it depends on more than its arguments" : "holders cannot bind it for these types";
	return inner.empty() ? expression.GetName() + " is computed where the session is: " + cause : inner;
}

} // namespace lbx
