// The keys come from the libraries that PostgreSQL itself uses:
//
//   the library's key, which has no zero byte · 0 · the text
//
// The text breaks ties as PostgreSQL does, so two keys are equal only if their texts are, and it can be read back.
#include "collation_keys.hpp"
#include "../binding.hpp"
#include "../rows.hpp"
#include "collated_case.hpp"
#include "icu_library.hpp"
#include "strcoll_keys.hpp"

#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/common/types/hash.hpp"

#include <clocale>
#include <cstring>
#include <mutex>

namespace lbx {

using namespace duckdb;

namespace {

// Safe to use from several threads at once.
class Collator {
public:
	virtual ~Collator() = default;
	// With the zero byte at its end.
	virtual string KeyOf(std::string_view text) const = 0;

	string Digest() const {
		const auto key = KeyOf("09 -_.,@ 12aAbBmMzZ éñøßłž αω бя א ع क あア 中 한 😀");
		return StringUtil::Format("%x", int64_t(Hash(key.data(), key.size()) >> 32));
	}
};

[[noreturn]] void FailCollation(const string &collation, const string &hint) {
	Fail(failures::INVALID_OPTION, "42704",
	     "collation \"" + collation + "\" is not installed on this machine\n" + hint);
}

class LibcCollator final : public Collator {
public:
	explicit LibcCollator(const string &name) : locale(newlocale(LC_COLLATE_MASK, name.c_str(), nullptr)) {
		if (!locale) {
			FailCollation(name, "On Debian, install the package locales-all, and restart.");
		}
	}
	LibcCollator(const LibcCollator &) = delete;
	~LibcCollator() override { freelocale(locale); }

	string KeyOf(std::string_view text) const override { return keys.Of(text); }

private:
	const locale_t locale;
	const StrcollKeys keys{locale};
};

class IcuCollator final : public Collator {
public:
	explicit IcuCollator(const string &name) {
		int status = 0;
		collator = icu.is_loaded ? icu.open(name.c_str(), &status) : nullptr;
		if (!collator || status > 0) {
			FailCollation(name, "It needs ICU. On Debian 12, install the package libicu72, and restart.");
		}
	}
	IcuCollator(const IcuCollator &) = delete;
	~IcuCollator() override { icu.close(collator); }

	string KeyOf(std::string_view text) const override {
		std::u16string wide(text.size() + 1, u'\0');
		int32_t length = 0;
		int status = 0;
		icu.decode(wide.data(), int32_t(wide.size()), &length, text.data(), int32_t(text.size()), &status);
		string key(2 * text.size() + 16, '\0');
		auto needed = size_t(icu.sort_key(collator, wide.data(), length, key.data(), int32_t(key.size())));
		if (status > 0 || needed == 0) {
			Fail(failures::INVALID_VALUE, "22021", "ICU cannot order this text\nOrder it with COLLATE \"C\".");
		}
		if (needed > key.size()) {
			key.resize(needed);
			icu.sort_key(collator, wide.data(), length, key.data(), int32_t(key.size()));
		}
		key.resize(needed);
		return key;
	}

private:
	const IcuLibrary &icu = IcuLibrary::Get();
	void *collator;
};

std::shared_ptr<const Collator> OpenCollator(const string &collation) {
	auto colon = collation.find(':');
	auto library = collation.substr(0, colon);
	auto locale = colon == string::npos ? string() : collation.substr(colon + 1);
	// glibc would read a name with a slash as a path, and an empty one from the environment.
	if (locale.find_first_of(std::string_view("/\0", 2)) == string::npos) {
		if (library == "libc" && !locale.empty()) {
			return std::make_shared<LibcCollator>(locale);
		}
		if (library == "icu") {
			return std::make_shared<IcuCollator>(locale);
		}
	}
	FailCollation(collation, "Name one of the source's collations.");
}

std::shared_ptr<const Collator> OpenAndCheck(const string &name) {
	const auto mark = name.find('#');
	auto collator = OpenCollator(name.substr(0, mark));
	if (mark != string::npos && name.substr(mark + 1) != collator->Digest()) {
		Fail("LBX-5004", "55000",
		     "two workers make different keys for the collation " + name.substr(0, mark) +
		         "\nGive all workers the same versions of the C library, its locales and ICU.");
	}
	return collator;
}

// Valid until this thread asks for another.
const Collator &CollatorOf(std::string_view collation) {
	constexpr size_t COLLATORS_MAX = 64;
	static thread_local std::pair<string, std::shared_ptr<const Collator>> last;
	if (!last.second || last.first != collation) {
		static std::mutex lock;
		static std::map<string, std::shared_ptr<const Collator>> opened;
		const string name(collation);
		const std::lock_guard<std::mutex> guard(lock);
		auto found = opened.find(name);
		if (found == opened.end()) {
			if (opened.size() == COLLATORS_MAX) {
				opened.clear();
			}
			found = opened.emplace(name, OpenAndCheck(name)).first;
		}
		last = *found;
	}
	return *last.second;
}

string CollationClass(std::string_view text, std::string_view collation) {
	// A key is about eight times as long as its text, and one call cannot be interrupted.
	constexpr size_t TEXT_BYTES_MAX = 4 << 20;
	if (text.size() > TEXT_BYTES_MAX) {
		Fail(failures::OUT_OF_RANGE, "54000",
		     "a text of more than 4 MiB cannot be ordered by a collation\nOrder it with COLLATE \"C\".");
	}
	return CollatorOf(collation).KeyOf(text);
}

std::string_view TextOfKey(std::string_view key) {
	auto text = key.substr(key.find('\0') + 1);
	if (!Value::StringIsValid(text.data(), text.size())) {
		Fail(failures::INVALID_VALUE, "22021", "this is no key of a collation\nIts text is not UTF-8.");
	}
	return text;
}

// A function whose first argument is an array. `body` gets the bytes of each element that is not NULL, and the row.
template <class F>
ScalarFunction EachElement(const char *name, vector<LogicalType> arguments, const LogicalType &element, F body) {
	auto run = [element, body](DataChunk &input, ExpressionState &state, Vector &result) {
		auto of_row = [&](const Row &row) {
			const auto list = input.GetValue(0, row.row);
			vector<Value> items;
			for (auto &item : ListValue::GetChildren(list)) {
				items.push_back(item.IsNull() ? Value(element) : body(StringValue::Get(item), row));
			}
			return Value::LIST(element, std::move(items));
		};
		RunRows(input, result, of_row, false, &state);
	};
	return ScalarFunction(name, std::move(arguments), LogicalType::LIST(element), run);
}

LogicalType NestedKeyType(const LogicalType &type) {
	if (type.id() == LogicalTypeId::LIST) {
		return LogicalType::LIST(NestedKeyType(ListType::GetChildType(type)));
	}
	if (type.id() != LogicalTypeId::STRUCT) {
		return IsPlainTextType(type) ? LogicalType(LogicalType::BLOB) : type;
	}
	auto fields = StructType::GetChildTypes(type);
	for (auto &field : fields) {
		field.second = NestedKeyType(field.second);
	}
	return LogicalType::STRUCT(std::move(fields));
}

Value KeyOfField(const string &text, std::string_view collation) {
	const bool is_class = collation.rfind('=', 0) == 0;
	collation.remove_prefix(is_class);
	if (collation == "C") {
		return Value::BLOB_RAW(text);
	}
	return Value::BLOB_RAW(is_class ? CollationClass(text, collation) : CollationKey(text, collation));
}

// `collations` begins with that of the value's first text.
Value NestedKey(const Value &value, const LogicalType &key_type, std::string_view collations) {
	if (value.IsNull()) {
		return Value(key_type);
	}
	vector<Value> keys;
	if (key_type.id() == LogicalTypeId::LIST) {
		for (auto &element : ListValue::GetChildren(value)) {
			keys.push_back(NestedKey(element, ListType::GetChildType(key_type), collations));
		}
		return Value::LIST(ListType::GetChildType(key_type), std::move(keys));
	}
	if (key_type.id() != LogicalTypeId::STRUCT) {
		auto collation = collations.substr(0, collations.find('\n'));
		return IsPlainTextType(value.type()) ? KeyOfField(StringValue::Get(value), collation) : value;
	}
	for (auto &field : StructValue::GetChildren(value)) {
		auto &type = StructType::GetChildType(value.type(), keys.size());
		keys.push_back(NestedKey(field, StructType::GetChildType(key_type, keys.size()), collations));
		for (auto texts = CountPlainTexts(type); texts > 0; texts--) {
			collations.remove_prefix(collations.find('\n') + 1);
		}
	}
	return Value::STRUCT(key_type, std::move(keys));
}

ScalarFunction NestedKeys() {
	auto run = [](DataChunk &input, ExpressionState &state, Vector &result) {
		auto of_row = [&](const Row &row) {
			return NestedKey(input.GetValue(0, row.row), result.GetType(), row.Text(1));
		};
		RunRows(input, result, of_row, false, &state);
	};
	auto bind = [](ClientContext &, ScalarFunction &function, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		function.arguments[0] = arguments[0]->return_type;
		function.SetReturnType(NestedKeyType(arguments[0]->return_type));
		return nullptr;
	};
	ScalarFunction function(NESTED_KEYS, {LogicalType::ANY, TEXT}, LogicalType::ANY, run, bind);
	// The key of a constant NULL needs its type too.
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	return ReboundInStages(function);
}

} // namespace

bool IsPlainTextType(const LogicalType &type) {
	if (type.id() != LogicalTypeId::VARCHAR || type.HasAlias()) {
		return false;
	}
	auto own = StringType::GetCollation(type);
	return own.empty() || own == CHAR_COLLATION;
}

idx_t CountPlainTexts(const LogicalType &type) {
	if (type.id() == LogicalTypeId::LIST) {
		return CountPlainTexts(ListType::GetChildType(type));
	}
	if (type.id() != LogicalTypeId::STRUCT) {
		return IsPlainTextType(type);
	}
	idx_t count = 0;
	for (auto &field : StructType::GetChildTypes(type)) {
		count += CountPlainTexts(field.second);
	}
	return count;
}

string WithKeyDigest(const string &collation) {
	return collation + '#' + CollatorOf(collation).Digest();
}

string CollationKey(std::string_view text, std::string_view collation) {
	return CollationClass(text, collation).append(text);
}

void AddCollationKeys(Functions &functions) {
	const LogicalType key = LogicalType::BLOB;
	functions.Add(
		Each(COLLATION_KEY, {TEXT, TEXT}, key, [](const Row &row) { return CollationKey(row.Text(0), row.Text(1)); }));
	functions.Add(Each(COLLATION_CLASS, {TEXT, TEXT}, key,
	                   [](const Row &row) { return CollationClass(row.Text(0), row.Text(1)); }));
	functions.Add(Each(COLLATED_TEXT, {key}, TEXT, [](const Row &row) { return TextOfKey(row.Text(0)); }));
	functions.Add(
		EachElement(COLLATION_KEYS, {LogicalType::LIST(TEXT), TEXT}, key, [](const string &text, const Row &row) {
			return Value::BLOB_RAW(CollationKey(text, row.Text(1)));
		}));
	functions.Add(EachElement(COLLATED_TEXTS, {LogicalType::LIST(key)}, TEXT,
	                          [](const string &bytes, const Row &) { return Value(string(TextOfKey(bytes))); }));
	functions.Add(NestedKeys());
	AddCollatedCase(functions);
	auto marker = PortableMarker(COLLATE_MARKER);
	marker.arguments.push_back(TEXT);
	marker.SetFunctionCallback(
		[](DataChunk &input, ExpressionState &, Vector &result) { result.Reference(input.data[0]); });
	functions.Add(marker);
	for (auto name : {BYTE_ORDER_MARKER, REPORT_MARKER}) {
		functions.Add(Each(name, {}, LogicalType::BOOLEAN, [](const Row &) { return true; }));
	}
}

} // namespace lbx
