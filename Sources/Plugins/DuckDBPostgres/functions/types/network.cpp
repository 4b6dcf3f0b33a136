// inet and cidr: an address with the bits of its network. A column holds the text that PostgreSQL writes, so equal addresses are equal texts; how they
// are ordered is said by a key of bytes, as jsonb's order is.
#include "network.hpp"
#include "../rows.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/common/string_util.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"

#include <arpa/inet.h>

namespace lbx {

using namespace duckdb;

namespace {

struct Address {
	bool is_v6 = false;
	int bits = 0;
	std::array<uint8_t, 16> bytes{};

	int Size() const { return is_v6 ? 16 : 4; }
	int Width() const { return Size() * 8; }
	// The network's bits alone.
	Address Masked(bool fills = false) const {
		auto result = *this;
		for (int bit = bits; bit < Width(); bit++) {
			uint8_t mask = 0x80 >> (bit % 8);
			result.bytes[bit / 8] = fills ? result.bytes[bit / 8] | mask : result.bytes[bit / 8] & ~mask;
		}
		return result;
	}
	string Host() const {
		char text[INET6_ADDRSTRLEN];
		return inet_ntop(is_v6 ? AF_INET6 : AF_INET, bytes.data(), text, sizeof(text));
	}
	string Text(bool shows_all = false) const { return Host() + (shows_all || bits != Width() ? "/" + std::to_string(bits) : string()); }
	bool operator==(const Address &other) const { return is_v6 == other.is_v6 && bits == other.bits && bytes == other.bytes; }
	// Whether a network has another address, or network, in it.
	bool Contains(const Address &other) const {
		auto inner = other;
		inner.bits = bits;
		return is_v6 == other.is_v6 && bits <= other.bits && Masked().bytes == inner.Masked().bytes;
	}
	// Another address so many steps away.
	Address Moved(int64_t steps) const {
		auto result = *this;
		auto carry = static_cast<__int128>(steps);
		for (int i = Size() - 1; i >= 0; i--) {
			carry += result.bytes[i];
			result.bytes[i] = static_cast<uint8_t>(carry & 0xFF);
			carry >>= 8;
		}
		if (carry != 0) {
			Fail(failures::OUT_OF_RANGE, "22003", "result is out of range");
		}
		return result;
	}
};

[[noreturn]] void FailAddress(const string &text, const char *type) {
	Fail(failures::INVALID_VALUE, "22P02", string("invalid input syntax for type ") + type + ": \"" + text + "\"");
}

Address Read(std::string_view given, bool is_cidr = false) {
	auto type = is_cidr ? "cidr" : "inet";
	string text(given);
	StringUtil::Trim(text);
	auto slash = text.find('/');
	auto host = text.substr(0, slash);
	Address address;
	address.is_v6 = host.find(':') != string::npos;
	int parts = 4;
	if (!address.is_v6 && is_cidr) {
		// 10.1/16 is a network without its last parts.
		parts = static_cast<int>(std::count(host.begin(), host.end(), '.')) + 1;
		for (int i = parts; i < 4; i++) {
			host += ".0";
		}
	}
	if (inet_pton(address.is_v6 ? AF_INET6 : AF_INET, host.c_str(), address.bytes.data()) != 1) {
		FailAddress(string(given), type);
	}
	address.bits = parts < 4 ? parts * 8 : address.Width();
	if (slash != string::npos) {
		auto digits = text.substr(slash + 1);
		bool is_number = !digits.empty() && digits.size() <= 3 && digits.find_first_not_of("0123456789") == string::npos;
		address.bits = is_number ? std::stoi(digits) : -1;
		if (address.bits < 0 || address.bits > address.Width()) {
			FailAddress(string(given), type);
		}
	}
	if (is_cidr && address.Masked().bytes != address.bytes) {
		Fail(failures::INVALID_VALUE, "22P02", "invalid cidr value: \"" + string(given) + "\"\nThe value has bits set to right of its mask.");
	}
	return address;
}

Address Mask(const Address &address, bool of_host) {
	auto mask = address;
	mask.bytes.fill(of_host ? 0 : 0xFF);
	mask = of_host ? mask.Masked(true) : mask.Masked();
	mask.bits = mask.Width();
	return mask;
}

// Networks before what is in them.
string NetworkKey(std::string_view text) {
	auto address = Read(text);
	auto network = address.Masked();
	string key(1, address.is_v6 ? '\6' : '\4');
	key.append(reinterpret_cast<const char *>(network.bytes.data()), address.Size());
	key += static_cast<char>(address.bits);
	key.append(reinterpret_cast<const char *>(address.bytes.data()), address.Size());
	return key;
}

template <bool IS_CIDR>
bool CastText(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	bool all_well = true;
	UnaryExecutor::ExecuteWithNulls<string_t, string_t>(source, result, count, [&](string_t value, ValidityMask &mask, idx_t row) {
		try {
			return StringVector::AddString(result, Read(std::string_view(value.GetData(), value.GetSize()), IS_CIDR).Text(IS_CIDR));
		} catch (const std::exception &error) {
			if (!parameters.error_message) {
				throw;
			}
			*parameters.error_message = ErrorData(error).RawMessage();
			all_well = false;
			mask.SetInvalid(row);
			return string_t();
		}
	});
	return all_well;
}

// The network of an address.
bool CastToNetwork(Vector &source, Vector &result, idx_t count, CastParameters &) {
	UnaryExecutor::Execute<string_t, string_t>(source, result, count, [&](string_t value) {
		return StringVector::AddString(result, Read(std::string_view(value.GetData(), value.GetSize())).Masked().Text(true));
	});
	return true;
}

// As a text an address always has its bits.
bool CastToText(Vector &source, Vector &result, idx_t count, CastParameters &) {
	UnaryExecutor::Execute<string_t, string_t>(
		source, result, count, [&](string_t value) { return StringVector::AddString(result, Read(std::string_view(value.GetData(), value.GetSize())).Text(true)); });
	return true;
}

// 08:00:2b:01:02:03 of any of its spellings.
string CanonicalHardware(std::string_view text) {
	string digits;
	for (auto letter : text) {
		if (std::isxdigit(static_cast<unsigned char>(letter))) {
			digits += static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
		} else if (!strchr(":-. ", letter)) {
			digits.clear();
			break;
		}
	}
	if (digits.size() != 12) {
		FailAddress(string(text), "macaddr");
	}
	string result;
	for (idx_t i = 0; i < digits.size(); i += 2) {
		result += (i ? ":" : "") + digits.substr(i, 2);
	}
	return result;
}

bool CastToHardware(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	UnaryExecutor::Execute<string_t, string_t>(
		source, result, count, [&](string_t value) { return StringVector::AddString(result, CanonicalHardware(std::string_view(value.GetData(), value.GetSize()))); });
	return true;
}

template <class F>
void AddTest(Functions &functions, const char *name, const LogicalType &inet, F body) {
	functions.Replace(Each(name, {inet, inet}, LogicalType::BOOLEAN, [body](const Row &row) { return body(Read(row.Text(0)), Read(row.Text(1))); }));
}

template <class OP>
void AddBitwise(Functions &functions, const char *name, const LogicalType &inet) {
	functions.Replace(Each(name, {inet, inet}, inet, [](const Row &row) {
		auto a = Read(row.Text(0));
		auto b = Read(row.Text(1));
		if (a.is_v6 != b.is_v6) {
			Fail(failures::INVALID_OPTION, "22023", "cannot combine inet values of different sizes");
		}
		std::transform(a.bytes.begin(), a.bytes.end(), b.bytes.begin(), a.bytes.begin(), OP());
		a.bits = std::max(a.bits, b.bits);
		return a.Text();
	}));
}

// The smallest network that has both.
Address Merged(Address a, const Address &b) {
	if (a.is_v6 != b.is_v6) {
		Fail(failures::INVALID_OPTION, "22023", "cannot merge addresses from different families");
	}
	while (!a.Contains(b)) {
		a.bits--;
	}
	return a.Masked();
}

// An IPv4 network without the parts that lie outside of its bits: 10.1/16.
string Abbreviated(const Address &network) {
	auto host = network.Host();
	for (int parts = 4; !network.is_v6 && parts > std::max((network.bits + 7) / 8, 1); parts--) {
		host.erase(host.rfind('.'));
	}
	return host + "/" + std::to_string(network.bits);
}

Address WithBits(const Row &row) {
	auto address = Read(row.Text(0));
	auto bits = row.Get<int32_t>(1);
	if (bits < -1 || bits > address.Width()) {
		Fail(failures::INVALID_OPTION, "22023", "invalid mask length: " + std::to_string(bits));
	}
	address.bits = bits == -1 ? address.Width() : bits;
	return address;
}

} // namespace

bool PushNetwork(ClientContext &context, Bound &source, const LogicalType &type) {
	if (!type.HasAlias() || (type.GetAlias() != "inet" && type.GetAlias() != "cidr")) {
		return false;
	}
	auto alias = source->GetAlias();
	// Beside a cidr the engine makes one of an inet, which would lose the bits of its host.
	auto &address = Uncast(source)->return_type == Aliased(LogicalTypeId::VARCHAR, "inet") ? Uncast(source) : source;
	source = OwnCall(context, "lbx_network_key", Arguments(std::move(address)));
	source->SetAlias(alias);
	return true;
}

void AddNetworks(ClientContext &context, Functions &functions) {
	auto inet = Aliased(LogicalTypeId::VARCHAR, "inet");
	auto cidr = Aliased(LogicalTypeId::VARCHAR, "cidr");
	auto hardware = Aliased(LogicalTypeId::VARCHAR, "macaddr");
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	casts.RegisterCastFunction(TEXT, inet, BoundCastInfo(CastText<false>));
	casts.RegisterCastFunction(TEXT, cidr, BoundCastInfo(CastText<true>));
	casts.RegisterCastFunction(TEXT, hardware, BoundCastInfo(CastToHardware));
	casts.RegisterCastFunction(inet, cidr, BoundCastInfo(CastToNetwork));
	casts.RegisterCastFunction(cidr, inet, BoundCastInfo(DefaultCasts::ReinterpretCast), 1);
	casts.RegisterCastFunction(inet, TEXT, BoundCastInfo(CastToText), 20);
	casts.RegisterCastFunction(inet, Aliased(LogicalTypeId::VARCHAR, "citext"), BoundCastInfo(CastToText));
	casts.RegisterCastFunction(cidr, TEXT, BoundCastInfo(DefaultCasts::ReinterpretCast), 20);
	functions.Add(Each("lbx_network_key", {inet}, LogicalType::BLOB, [](const Row &row) { return NetworkKey(row.Text(0)); }));
	AddExtremes(functions, inet);
	AddTest(functions, "<<", inet, [](const Address &a, const Address &b) { return b.bits < a.bits && b.Contains(a); });
	AddTest(functions, "<<=", inet, [](const Address &a, const Address &b) { return b.Contains(a); });
	AddTest(functions, ">>", inet, [](const Address &a, const Address &b) { return a.bits < b.bits && a.Contains(b); });
	AddTest(functions, ">>=", inet, [](const Address &a, const Address &b) { return a.Contains(b); });
	AddTest(functions, "&&", inet, [](const Address &a, const Address &b) { return a.Contains(b) || b.Contains(a); });
	AddTest(functions, "inet_same_family", inet, [](const Address &a, const Address &b) { return a.is_v6 == b.is_v6; });
	functions.Replace(Each("+", {inet, INT8}, inet, [](const Row &row) { return Read(row.Text(0)).Moved(row.Get<int64_t>(1)).Text(); }));
	functions.Replace(Each("+", {INT8, inet}, inet, [](const Row &row) { return Read(row.Text(1)).Moved(row.Get<int64_t>(0)).Text(); }));
	functions.Replace(Each("-", {inet, INT8}, inet, [](const Row &row) { return Read(row.Text(0)).Moved(-row.Get<int64_t>(1)).Text(); }));
	functions.Replace(Each("-", {inet, inet}, INT8, [](const Row &row) {
		auto a = Read(row.Text(0));
		auto b = Read(row.Text(1));
		__int128 difference = 0;
		for (int i = 0; i < a.Size(); i++) {
			difference = difference * 256 + a.bytes[i] - b.bytes[i];
		}
		bool fits = a.is_v6 == b.is_v6 && difference == static_cast<int64_t>(difference);
		if (!fits) {
			Fail(a.is_v6 == b.is_v6 ? failures::OUT_OF_RANGE : failures::INVALID_OPTION, a.is_v6 == b.is_v6 ? "22003" : "22023",
			     a.is_v6 == b.is_v6 ? "result is out of range" : "cannot subtract inet values of different sizes");
		}
		return static_cast<int64_t>(difference);
	}));
	functions.Add(Each("host", {inet}, TEXT, [](const Row &row) { return Read(row.Text(0)).Host(); }));
	functions.Add(Each("family", {inet}, INT4, [](const Row &row) { return Read(row.Text(0)).is_v6 ? 6 : 4; }));
	functions.Add(Each("masklen", {inet}, INT4, [](const Row &row) { return Read(row.Text(0)).bits; }));
	functions.Add(Each("text", {inet}, TEXT, [](const Row &row) { return Read(row.Text(0)).Text(true); }));
	functions.Add(Each("abbrev", {inet}, TEXT, [](const Row &row) { return Read(row.Text(0)).Text(); }));
	functions.Add(Each("network", {inet}, cidr, [](const Row &row) { return Read(row.Text(0)).Masked().Text(true); }));
	functions.Add(Each("broadcast", {inet}, inet, [](const Row &row) { return Read(row.Text(0)).Masked(true).Text(); }));
	functions.Add(Each("netmask", {inet}, inet, [](const Row &row) { return Mask(Read(row.Text(0)), false).Text(); }));
	functions.Add(Each("hostmask", {inet}, inet, [](const Row &row) { return Mask(Read(row.Text(0)), true).Text(); }));
	functions.Add(Each("set_masklen", {inet, INT4}, inet, [](const Row &row) { return WithBits(row).Text(); }));
	functions.Add(Each("set_masklen", {cidr, INT4}, cidr, [](const Row &row) { return WithBits(row).Masked().Text(true); }));
	functions.Add(Each("abbrev", {cidr}, TEXT, [](const Row &row) { return Abbreviated(Read(row.Text(0))); }));
	functions.Add(Each("inet_merge", {inet, inet}, cidr, [](const Row &row) { return Merged(Read(row.Text(0)), Read(row.Text(1))).Text(true); }));
	AddBitwise<std::bit_and<uint8_t>>(functions, "&", inet);
	AddBitwise<std::bit_or<uint8_t>>(functions, "|", inet);
}

} // namespace lbx
