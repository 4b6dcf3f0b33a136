// How a setting's text is read and shown.
internal import Catalog
internal import Platform

struct SettingKind<Value: Sendable>: Sendable {
    let placeholder: String
    /// A sentence for the hint of a value that does not parse.
    let expected: String
    let parse: @Sendable (String) -> Value?
    let show: @Sendable (Value) -> String
}

extension SettingKind where Value == String? {
    static var path: SettingKind {
        SettingKind(placeholder: "PATH", expected: "Give a path.", parse: { $0.isEmpty ? nil : .some($0) }, show: { $0 ?? "" })
    }
}

extension SettingKind where Value == String? {
    static func text(_ placeholder: String) -> SettingKind {
        SettingKind(placeholder: placeholder, expected: "Give a word.", parse: { $0.isEmpty ? nil : .some($0) }, show: { $0 ?? "" })
    }
}

extension SettingKind where Value == String {
    static func text(_ placeholder: String) -> SettingKind {
        SettingKind(placeholder: placeholder, expected: "Give a word.", parse: { $0.isEmpty ? nil : $0 }, show: { $0 })
    }
}

extension SettingKind where Value == [String] {
    static func list(_ placeholder: String) -> SettingKind {
        SettingKind(
            placeholder: placeholder, expected: "Give them with commas between them.",
            parse: { $0.split(separator: ",").map { $0.filter { $0 != " " } } }, show: { $0.joined(separator: ",") })
    }

    static var origins: SettingKind {
        SettingKind(
            placeholder: "ORIGINS", expected: "Give origins such as https://dashboards.example.com, with commas between them, or *.",
            parse: { text in
                let origins = text.split(separator: ",").map { $0.filter { $0 != " " } }
                return origins.allSatisfy { $0 == "*" || $0.hasPrefix("http://") || $0.hasPrefix("https://") } ? origins : nil
            }, show: { $0.joined(separator: ",") })
    }

    /// As browsers write them, since they are compared as text and go into a Content-Security-Policy.
    static var exactOrigins: SettingKind {
        SettingKind(
            placeholder: "ORIGINS",
            expected: "Give origins such as https://app.example.com, in lower case, with no path, * or default port.",
            parse: { text in
                let origins = text.split(separator: ",").map { $0.filter { $0 != " " } }
                let areExact = origins.allSatisfy { origin in
                    let isSecure = origin.hasPrefix("https://")
                    guard isSecure || origin.hasPrefix("http://") else { return false }
                    let host = origin.dropFirst(isSecure ? 8 : 7)
                    guard !host.isEmpty, !host.hasSuffix(isSecure ? ":443" : ":80") else { return false }
                    return host.allSatisfy { "abcdefghijklmnopqrstuvwxyz0123456789.-:".contains($0) }
                }
                return areExact ? origins : nil
            }, show: { $0.joined(separator: ",") })
    }
}

extension SettingKind where Value == DatasetDialect? {
    static var dialect: SettingKind {
        SettingKind(
            placeholder: "DIALECT", expected: "Give postgres or duckdb.",
            parse: { DatasetDialect(rawValue: $0).map { .some($0) } }, show: { $0?.rawValue ?? "" })
    }
}

extension SettingKind where Value == Bool {
    static var boolean: SettingKind {
        SettingKind(
            placeholder: "BOOL", expected: "Give true or false.",
            parse: { ["true": true, "on": true, "yes": true, "1": true, "false": false, "off": false, "no": false, "0": false][$0.lowercased()] },
            show: { $0 ? "true" : "false" })
    }
}

extension SettingKind where Value == ListenAddress? {
    static var optionalAddress: SettingKind {
        let address = SettingKind<ListenAddress>.address
        return SettingKind(
            placeholder: address.placeholder, expected: address.expected, parse: { address.parse($0).map { Optional($0) } }, show: { $0.map(address.show) ?? "" })
    }
}

extension SettingKind where Value == ListenAddress {
    static var address: SettingKind {
        SettingKind(
            placeholder: "HOST:PORT", expected: "Give an address and a port, such as 127.0.0.1:5433 or [::1]:5433.",
            parse: ListenAddress.init(parsing:), show: \.description)
    }
}

extension SettingKind where Value == Int {
    static func count(_ range: ClosedRange<Int>) -> SettingKind {
        SettingKind(
            placeholder: "N", expected: "Give a whole number from \(range.lowerBound) to \(range.upperBound).",
            parse: { Int($0).flatMap { range.contains($0) ? $0 : nil } }, show: { String($0) })
    }

    static var bytes: SettingKind {
        SettingKind(
            placeholder: "BYTES", expected: "Give a size such as 512MB, 8GB or 1.5GiB.", parse: Quantity.bytes,
            show: { sizeText($0) })
    }

    /// In a binary unit where only that is exact: 64MiB, not 67.1MB.
    private static func sizeText(_ bytes: Int) -> String {
        guard bytes % 1_000_000 != 0, bytes % (1 << 20) == 0 else { return Quantity.text(bytes: bytes) }
        return bytes % (1 << 30) == 0 ? "\(bytes >> 30)GiB" : "\(bytes >> 20)MiB"
    }

    /// A tenant's `auto_suspend`, or 0.
    static var suspension: SettingKind {
        SettingKind(
            placeholder: "DURATION", expected: "Give a time from 100ms to 30d, such as 5min, or 0.",
            parse: { text in
                Quantity.milliseconds(text).flatMap {
                    $0 == 0 || TenantRecord.autoSuspendRangeMS.contains(Int64($0)) ? $0 : nil
                }
            }, show: Quantity.text(milliseconds:))
    }

    static var duration: SettingKind {
        SettingKind(
            placeholder: "DURATION", expected: "Give a time such as 500ms, 30s, 5min or 1h.", parse: Quantity.milliseconds,
            show: Quantity.text(milliseconds:))
    }
}

extension SettingKind where Value == LogLevel {
    static var logLevel: SettingKind {
        SettingKind(
            placeholder: "LEVEL", expected: "Give debug, info, warning or error.",
            parse: { LogLevel(name: $0.lowercased()) }, show: \.name)
    }
}

extension SettingKind where Value == LogFormat {
    static var logFormat: SettingKind {
        SettingKind(
            placeholder: "FORMAT", expected: "Give auto, text or json.",
            parse: { LogFormat(rawValue: $0.lowercased()) }, show: \.rawValue)
    }
}

extension ListenAddress {
    /// `HOST:PORT` with an address, not a name, so that what is listened on is what was written.
    init?(parsing text: String) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else { return nil }
        var host = String(text[..<colon])
        if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) } else if host.contains(":") { return nil }
        self.init(host: host, port: Int(port))
        guard host == "localhost" || isIPv4 || host.contains(":") else { return nil }
    }
}

extension SettingKind where Value == Isolation {
    static var isolation: SettingKind {
        SettingKind(placeholder: "ISOLATION", expected: "Give process or none.", parse: { Isolation(rawValue: $0) }, show: \.rawValue)
    }
}
