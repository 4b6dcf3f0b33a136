// What crosses between workers, and what may.
#include "SQL/DuckDBPostgres/dialect.hpp"
#include "SQL/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "Query/DuckDBScan/rerun.hpp"
#include "../reruns/reruns.hpp"
#include "stages.hpp"

#include "duckdb/main/client_config.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"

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
	writer.WritePropertyWithDefault(105, "aggregate", kind == RequestKind::AGGREGATE, false);
	writer.WritePropertyWithDefault(106, "rerun", IsRerun(context), false);
	writer.WriteProperty(107, "untrusted", HasAnyRowPolicy(context) && !HasTrustedSQL(context));
	writer.End();
}

RequestKind ApplySettings(MemoryStream &stream, Connection &connection) {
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
	ClientConfig::GetConfig(*connection.context)
		.SetUserVariable(ScanBudget::VARIABLE, reader.ReadProperty<Value>(102, "rows_max"));
	auto dialect = DialectState::Of(*connection.context);
	dialect->order = lbx_day_order(reader.ReadProperty<uint8_t>(103, "day_order"));
	bool is_postgres = reader.ReadPropertyWithExplicitDefault(104, "postgres", false);
	dialect->dialect = is_postgres ? LBX_DIALECT_TRANSLATED : LBX_DIALECT_DUCKDB;
	bool is_aggregate = reader.ReadPropertyWithExplicitDefault(105, "aggregate", false);
	SetRerunStage(*connection.context, reader.ReadPropertyWithExplicitDefault(106, "rerun", false));
	bool is_untrusted = reader.ReadProperty<bool>(107, "untrusted");
	if (auto state = FactsState::Of(*connection.context)) {
		state->is_untrusted_stage = is_untrusted;
	}
	reader.End();
	return is_aggregate ? RequestKind::AGGREGATE : RequestKind::PLAN;
}

static bool IsEngines(const Function &function) {
	return function.schema_name != "pg_catalog" && !StringUtil::StartsWith(function.name, "lbx_");
}

// PostgreSQL's functions that depend on nothing of a session but its time zone.
static bool IsPortable(const Function &function) {
	static const std::set<string> names = {"+",
	                                       "-",
	                                       "*",
	                                       "/",
	                                       "%",
	                                       "mod",
	                                       "round",
	                                       "trunc",
	                                       "floor",
	                                       "ceil",
	                                       "abs",
	                                       "~~",
	                                       "!~~",
	                                       "~~*",
	                                       "!~~*",
	                                       "lower",
	                                       "upper",
	                                       "length",
	                                       "substring",
	                                       "extract",
	                                       "date_trunc",
	                                       "date_bin",
	                                       "timezone",
	                                       "to_char",
	                                       "lbx_local_time",
	                                       "lbx_instant",
	                                       "lbx_floor_bin",
	                                       "lbx_ceil_bin",
	                                       "lbx_fallible"};
	return names.count(function.name) || StringUtil::StartsWith(function.name, "lbx_whole_") ||
	       StringUtil::StartsWith(function.name, OPEN_PREFIX) || StringUtil::StartsWith(function.name, "lbx_summand_");
}

static bool IsOpenOrKey(const LogicalType &type) {
	return type.id() == LogicalTypeId::BLOB && StringUtil::StartsWith(type.GetAlias(), "open_");
}

// A shard binds calls and casts anew, by their names, in the statement's dialect and without the session.
static bool BindsAlike(ClientContext &context, const Expression &expression) {
	bool is_alike = true;
	bool takes_open = false;
	switch (expression.GetExpressionClass()) {
	case ExpressionClass::BOUND_FUNCTION: {
		auto &function = expression.Cast<BoundFunctionExpression>().function;
		is_alike = (IsEngines(function) || IsPortable(function)) && !function.function_info;
		takes_open = IsPortable(function);
		break;
	}
	case ExpressionClass::BOUND_AGGREGATE: {
		auto &call = expression.Cast<BoundAggregateExpression>();
		auto &name = call.function.name;
		bool adds = name == "sum" || name == "sum_no_overflow" || name == "avg";
		is_alike = IsEngines(call.function) ||
		           (adds && call.children.size() == 1 && call.children[0]->return_type.IsNumeric());
		takes_open = name == "first";
		break;
	}
	case ExpressionClass::BOUND_WINDOW: {
		auto &aggregate = expression.Cast<BoundWindowExpression>().aggregate;
		is_alike = !aggregate || IsEngines(*aggregate);
		break;
	}
	case ExpressionClass::BOUND_CAST: {
		// PostgreSQL's casts from and to text are put in by passes, which a shard does not run.
		auto is_plain = [](const LogicalType &type) {
			return type.IsNumeric() || type.IsTemporal() || IsOpenOrKey(type);
		};
		takes_open =
			is_plain(expression.return_type) && is_plain(expression.Cast<BoundCastExpression>().child->return_type);
		is_alike = takes_open || !DialectState::Of(context)->IsPostgres(context);
		break;
	}
	case ExpressionClass::BOUND_COMPARISON:
		takes_open = true;
		break;
	default:
		break;
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
		// Operators over types of ours are put in by hand.
		auto &type = child.return_type;
		bool is_known = !type.HasAlias() || type.IsJSONType() || (takes_open && IsOpenOrKey(type));
		is_alike = is_alike && is_known && BindsAlike(context, child);
	});
	return is_alike;
}

unique_ptr<Expression> Shipped(ClientContext &context, const Expression &expression) {
	if (expression.IsVolatile() || !expression.IsConsistent() || expression.HasParameter() ||
	    !BindsAlike(context, expression)) {
		return nullptr;
	}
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

bool CanShip(ClientContext &context, const Expression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF || Shipped(context, expression);
}

} // namespace lbx
