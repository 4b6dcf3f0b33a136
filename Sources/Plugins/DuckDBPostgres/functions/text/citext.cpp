// citext: a text that is compared, sorted, grouped and matched in lower case, and shown as it was given.
#include "citext.hpp"

#include "../rows.hpp"
#include "characters.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/planner/collation_binding.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"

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

// The analyzer has cast a parameter beside a citext to one. It does not see the literals of an expression that is
// stored with a table. A literal that was cast to text is inside a call.
static bool AreCitexts(FunctionBindExpressionInput &input) {
	auto is_literal = [](const Bound &text) { return text->GetExpressionClass() == ExpressionClass::BOUND_CONSTANT; };
	auto &first = input.children[0], &second = input.children[1];
	return IsCitext(first) ? IsCitext(second) || is_literal(Uncast(second))
	                       : IsCitext(second) && is_literal(Uncast(first));
}

Bound BindCaselessPosition(FunctionBindExpressionInput &input) {
	if (AreCitexts(input)) {
		for (auto &text : input.children) {
			text = EngineCall(input.context, "lower", Arguments(std::move(text)));
		}
	}
	return nullptr;
}

Bound BindCaselessSearch(FunctionBindExpressionInput &input, const char *name, idx_t flags_at) {
	auto &children = input.children;
	if (!AreCitexts(input)) {
		return nullptr;
	}
	if (children.size() == flags_at) {
		children.push_back(BoundText(""));
		return OwnCall(input.context, name, std::move(children));
	}
	// In front, so that the caller's flag c overrides it.
	children[flags_at] = EngineCall(input.context, "||", Arguments(BoundText("i"), std::move(children[flags_at])));
	return nullptr;
}

// A regular expression that matches just this text.
static string LiteralPattern(const Row &row) {
	string pattern;
	for (unsigned char byte : row.Text(0)) {
		pattern.append(byte < 0x80 && std::ispunct(byte), '\\').push_back(char(byte));
	}
	return pattern;
}

// As in PostgreSQL, a field that does not exist is NULL here, and none is counted from the end.
Bound BindCaselessField(FunctionBindExpressionInput &input) {
	if (!AreCitexts(input)) {
		return nullptr;
	}
	auto &context = input.context;
	auto &children = input.children;
	auto separator = OwnCall(context, "lbx_literal_pattern", Arguments(std::move(children[1])));
	auto fields = OwnCall(context, "regexp_split_to_array",
	                      Arguments(std::move(children[0]), std::move(separator), BoundText("i")));
	Bound zero = make_uniq<BoundConstantExpression>(Value::BIGINT(0));
	auto place = EngineCall(context, "greatest", Arguments(std::move(children[2]), std::move(zero)));
	return EngineCall(context, "list_extract", Arguments(std::move(fields), std::move(place)));
}

static Bound BindCaselessReplace(FunctionBindExpressionInput &input) {
	if (!AreCitexts(input)) {
		return nullptr;
	}
	input.children[1] = OwnCall(input.context, "lbx_literal_pattern", Arguments(std::move(input.children[1])));
	input.children.push_back(BoundText("gi"));
	return OwnCall(input.context, "regexp_replace", std::move(input.children));
}

// translate(text, fold(from), to)
static string TranslatedFolded(std::string_view text, std::string_view from, std::string_view to,
                               int32_t (*fold)(int32_t)) {
	int size = 0;
	unordered_map<int32_t, std::string_view> replacements;
	for (idx_t at = 0; at < from.size(); at += size) {
		auto replacement = to.substr(0, ByteOf(to, 1));
		replacements.emplace(fold(Utf8Proc::UTF8ToCodepoint(from.data() + at, size)), replacement);
		to.remove_prefix(replacement.size());
	}
	string result;
	for (idx_t at = 0; at < text.size(); at += size) {
		auto found = replacements.find(Utf8Proc::UTF8ToCodepoint(text.data() + at, size));
		result += found == replacements.end() ? text.substr(at, size) : found->second;
	}
	return result;
}

// PostgreSQL makes two passes, so the second may translate what the first has written.
static string TranslatedCaseless(const Row &row) {
	auto first = TranslatedFolded(row.Text(0), row.Text(1), row.Text(2), Utf8Proc::CodepointToLower);
	return TranslatedFolded(first, row.Text(1), row.Text(2), Utf8Proc::CodepointToUpper);
}

static Bound BindCaselessTranslate(FunctionBindExpressionInput &input) {
	return AreCitexts(input) ? OwnCall(input.context, "lbx_caseless_translate", std::move(input.children)) : nullptr;
}

static void BindEngineFunctionBy(ClientContext &context, const char *name, function_bind_expression_t bind) {
	auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
	for (auto &function : entry.functions.functions) {
		function.SetBindExpressionCallback(bind);
	}
}

void AddCitext(ClientContext &context, Functions &functions) {
	functions.Add(Each("lbx_literal_pattern", {TEXT}, TEXT, LiteralPattern));
	functions.Add(Each("lbx_caseless_translate", {TEXT, TEXT, TEXT}, TEXT, TranslatedCaseless));
	BindEngineFunctionBy(context, "replace", BindCaselessReplace);
	BindEngineFunctionBy(context, "translate", BindCaselessTranslate);
	CollationBinding::Get(context).RegisterCollation(
		CollationCallback([](ClientContext &context, Bound &source, const LogicalType &type, CollationType) {
			return PushCitext(context, source, type);
		}));
	AddExtremes(functions, CitextType());
}

} // namespace lbx
