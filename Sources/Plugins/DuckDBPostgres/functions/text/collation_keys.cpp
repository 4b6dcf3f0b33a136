// The keys come from the libraries that PostgreSQL itself uses:
//
//   the library's key, which has no zero byte · 0 · the text
//
// The text breaks ties as PostgreSQL does, so two keys are equal only if their texts are, and it can be read back.
#include "collation_keys.hpp"
#include "../binding.hpp"
#include "../rows.hpp"

#include <clocale>
#include <cstring>
#include <dlfcn.h>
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

	string KeyOf(std::string_view text) const override {
		const string terminated(text);
		string key(8 * text.size() + 16, '\0');
		auto length = strxfrm_l(key.data(), terminated.c_str(), key.size(), locale);
		if (length >= key.size()) {
			key.resize(length + 1);
			strxfrm_l(key.data(), terminated.c_str(), key.size(), locale);
		}
		key.resize(length + 1);
		return key;
	}

private:
	const locale_t locale;
};

// The machine's ICU, whose symbols end in its version. It is loaded on first use, so that only those need it whose
// source uses it. DuckDB's own copy takes no options, such as the order of numbers.
struct IcuLibrary {
	static constexpr int OLDEST = 60;
	static constexpr int NEWEST = 99;

	IcuLibrary() {
		for (int version = NEWEST; version >= OLDEST; version--) {
			auto handle = dlopen(("libicui18n.so." + std::to_string(version)).c_str(), RTLD_NOW | RTLD_LOCAL);
			auto find = [&](auto &function, const string &name) {
				auto symbol = dlsym(handle, (name + "_" + std::to_string(version)).c_str());
				function = reinterpret_cast<std::remove_reference_t<decltype(function)>>(symbol);
				return symbol != nullptr;
			};
			if (handle && find(open, "ucol_open") && find(close, "ucol_close") && find(sort_key, "ucol_getSortKey") &&
			    find(decode, "u_strFromUTF8Lenient")) {
				is_loaded = true;
				return;
			}
		}
	}

	static const IcuLibrary &Get() {
		static const IcuLibrary library;
		return library;
	}

	bool is_loaded = false;
	// A status above zero is an error.
	void *(*open)(const char *locale, int *status) = nullptr;
	void (*close)(void *collator) = nullptr;
	int32_t (*sort_key)(const void *collator, const char16_t *text, int32_t length, char *key, int32_t room) = nullptr;
	char16_t *(*decode)(char16_t *wide, int32_t room, int32_t *length, const char *text, int32_t bytes,
	                    int *status) = nullptr;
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
			found = opened.emplace(name, OpenCollator(name)).first;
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

} // namespace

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
	auto marker = PortableMarker(COLLATE_MARKER);
	marker.arguments.push_back(TEXT);
	marker.SetFunctionCallback(
		[](DataChunk &input, ExpressionState &, Vector &result) { result.Reference(input.data[0]); });
	functions.Add(marker);
	functions.Add(Each(BYTE_ORDER_MARKER, {}, LogicalType::BOOLEAN, [](const Row &) { return true; }));
}

} // namespace lbx
