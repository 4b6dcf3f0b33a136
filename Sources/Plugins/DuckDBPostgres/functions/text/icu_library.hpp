#pragma once
#include <cstdint>
#include <dlfcn.h>
#include <string>

namespace lbx {

// The machine's ICU, whose symbols end in its version. It is loaded on first use, so that only those need it whose
// source uses it. DuckDB's own copy takes no options, such as the order of numbers.
struct IcuLibrary {
	static constexpr int OLDEST = 60;
	static constexpr int NEWEST = 99;

	IcuLibrary() {
		for (int version = NEWEST; version >= OLDEST; version--) {
			auto handle = dlopen(("libicui18n.so." + std::to_string(version)).c_str(), RTLD_NOW | RTLD_LOCAL);
			auto find = [&](auto &function, const std::string &name) {
				auto symbol = dlsym(handle, (name + "_" + std::to_string(version)).c_str());
				function = reinterpret_cast<std::remove_reference_t<decltype(function)>>(symbol);
				return symbol != nullptr;
			};
			if (handle && find(open, "ucol_open") && find(close, "ucol_close") && find(sort_key, "ucol_getSortKey") &&
			    find(decode, "u_strFromUTF8Lenient") && find(encode, "u_strToUTF8") && find(to_lower, "u_strToLower") &&
			    find(to_upper, "u_strToUpper") && find(to_title, "u_strToTitle")) {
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
	char *(*encode)(char *text, int32_t room, int32_t *bytes, const char16_t *wide, int32_t length,
	                int *status) = nullptr;
	using CaseMapping = int32_t(char16_t *mapped, int32_t room, const char16_t *text, int32_t length,
	                            const char *locale, int *status);
	CaseMapping *to_lower = nullptr;
	CaseMapping *to_upper = nullptr;
	int32_t (*to_title)(char16_t *mapped, int32_t room, const char16_t *text, int32_t length, void *words,
	                    const char *locale, int *status) = nullptr;
};

} // namespace lbx
