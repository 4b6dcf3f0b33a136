#include "collation_catalog.hpp"
#include "../dialect.hpp"

#include "duckdb/catalog/catalog_entry/macro_catalog_entry.hpp"
#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"

namespace lbx {

using namespace duckdb;

CollationCatalog::CollationCatalog(ClientContext &context, const string &macro_name) {
	if (auto macro = FindMacro(context, macro_name, CatalogType::MACRO_ENTRY)) {
		auto &body = *macro->macros[0]->Cast<ScalarMacroFunction>().expression;
		if (body.GetExpressionClass() == ExpressionClass::CONSTANT) {
			auto &value = body.Cast<ConstantExpression>().value;
			text = value.type().id() == LogicalTypeId::VARCHAR ? std::string_view(StringValue::Get(value)) : "";
		}
	}
}

CollationCatalog CollationCatalog::OfDatabase(ClientContext &context) {
	return CollationCatalog(context, "lbx_collations");
}

CollationCatalog CollationCatalog::OfTable(ClientContext &context, const string &schema, const string &name) {
	constexpr const char *DIGITS = "0123456789abcdef";
	string macro_name = "lbx_collations_";
	for (unsigned char byte : Path(schema, name)) {
		macro_name += {DIGITS[byte >> 4], DIGITS[byte & 15]};
	}
	return CollationCatalog(context, macro_name);
}

// Of two names that differ only in case, the engine has one with a suffix behind a word joiner.
string CollationCatalog::Path(const string &schema, const string &name) {
	return (schema == "main" ? string("public") : schema) + FIELD + name.substr(0, name.find("\xE2\x81\xA0"));
}

bool CollationCatalog::CoversAll() const {
	return text.substr(Default().size(), 3) == string{RECORD, '*', RECORD};
}

bool CollationCatalog::Has(const string &schema, const string &name) const {
	return !IsEmpty() && text.find(RECORD + Path(schema, name) + RECORD) != text.npos;
}

Collation CollationCatalog::Of(const string &schema, const string &name, const string &column) const {
	auto path = RECORD + Path(schema, name) + FIELD + column.substr(0, column.find("\xE2\x81\xA0")) + FIELD;
	auto start = text.find(path);
	if (start == text.npos) {
		return {};
	}
	auto rest = text.substr(start + path.size());
	return {Collation::COLUMN, string(rest.substr(0, rest.find(RECORD)))};
}

bool CollationCatalog::HasLostType(const string &column) const {
	return text.find(FIELD + column + FIELD + '!') != text.npos;
}

} // namespace lbx
