// citext: a text that is compared, sorted, grouped and matched in lower case, and shown as it was given.
#include "citext.hpp"

#include "duckdb/planner/collation_binding.hpp"

namespace lbx {

using namespace duckdb;

static LogicalType CitextType() {
	return Aliased(LogicalTypeId::VARCHAR, "citext");
}

bool IsCitext(Bound &value) {
	return Uncast(value)->return_type == CitextType();
}

bool PushCitext(ClientContext &context, Bound &source, const LogicalType &type) {
	if (type != CitextType()) {
		return false;
	}
	auto alias = source->GetAlias();
	source = EngineCall(context, "lower", Arguments(CastTo(context, std::move(source), TEXT)));
	source->SetAlias(alias);
	return true;
}

void AddCitext(ClientContext &context, Functions &functions) {
	CollationBinding::Get(context).RegisterCollation(
		CollationCallback([](ClientContext &context, Bound &source, const LogicalType &type, CollationType) { return PushCitext(context, source, type); }));
	AddExtremes(functions, CitextType());
}

} // namespace lbx
