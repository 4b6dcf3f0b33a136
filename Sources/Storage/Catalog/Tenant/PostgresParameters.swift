internal import Base

/// The parameters of a connection string as libpq reads them. Any difference from libpq would let a tenant connect to
/// one address while another was checked.
package struct PostgresParameters: Sendable, Hashable {
    private typealias Bytes = ArraySlice<UInt8>

    private static let files = [
        "passfile", "sslcert", "sslkey", "sslrootcert", "sslcrl", "sslcrldir", "sslkeylogfile",
    ]

    package var values: [String: String] = [:]

    package init(host: String, port: String?) {
        values["host"] = host
        values["port"] = port
    }

    /// From a URI or from `name=value` pairs; nil if it is neither.
    package init?(_ text: String) {
        let bytes = Array(text.utf8)[...]
        guard !bytes.contains(0) else { return nil }
        let prefix = ["postgresql://", "postgres://"].first { bytes.starts(with: $0.utf8) }
        guard prefix.map({ readURI(bytes.dropFirst($0.utf8.count)) }) ?? readPairs(bytes) else { return nil }
    }

    /// As `name='value'` pairs.
    package var text: String {
        values.map { "\($0.key)=\($0.value.enclosedWithBackslashes(in: "'"))" }.sorted().joined(separator: " ")
    }

    /// Every server and file that a connection may open; nil where that is left to the machine's own settings.
    package var places: [Place]? {
        guard values["service"] == nil, values["servicefile"] == nil else { return nil }
        let (hosts, addresses, ports) = (list("host"), list("hostaddr"), list("port"))
        let count = max(hosts.count, addresses.count)
        guard count > 0 else { return nil }
        var found: [Place] = []
        for index in 0..<count {
            let names = [addresses, hosts].compactMap { $0.dropFirst(index).first }.filter { !$0.isEmpty }
            // An empty entry is the default socket, and one with @ an abstract socket.
            guard !names.isEmpty, !names.contains(where: { $0.utf8.first == UInt8(ascii: "@") }) else { return nil }
            let port = (ports.count == 1 ? ports.first : ports.dropFirst(index).first).flatMap { $0.isEmpty ? nil : $0 }
            found += names.map { $0.utf8.first == UInt8(ascii: "/") ? .file($0) : .host($0.lowercased(), port: port) }
        }
        for name in Self.files {
            guard let path = values[name], !path.isEmpty, name != "sslrootcert" || path != "system" else { continue }
            found.append(.file(path))
        }
        return found
    }

    private func list(_ name: String) -> [String] {
        guard let text = values[name], !text.isEmpty else { return [] }
        return text.unicodeScalars.split(separator: ",", omittingEmptySubsequences: false).map { String($0) }
    }

    private mutating func readURI(_ uri: Bytes) -> Bool {
        var rest = uri
        let login = rest.prefix { !"@/".utf8.contains($0) }
        if rest.dropFirst(login.count).first == UInt8(ascii: "@") {
            rest = rest.dropFirst(login.count + 1)
            let user = login.prefix { $0 != UInt8(ascii: ":") }
            store("user", user)
            store("password", login.dropFirst(user.count + 1))
        }
        var (hosts, ports): ([Bytes], [Bytes]) = ([], [])
        repeat {
            if Self.accept("[", &rest) {
                hosts.append(Self.take(upTo: "]", &rest))
                guard Self.accept("]", &rest), rest.first.map(":/?,".utf8.contains) ?? true else { return false }
            } else {
                hosts.append(Self.take(upTo: ":/?,", &rest))
            }
            ports.append(Self.accept(":", &rest) ? Self.take(upTo: "/?,", &rest) : [])
        } while Self.accept(",", &rest)
        store("host", Bytes(hosts.joined(separator: ",".utf8)))
        store("port", Bytes(ports.joined(separator: ",".utf8)))
        if Self.accept("/", &rest) { store("dbname", Self.take(upTo: "?", &rest)) }
        for pair in rest.dropFirst().split(separator: UInt8(ascii: "&")) {
            let parts = pair.split(separator: UInt8(ascii: "="), omittingEmptySubsequences: false).map(Self.decoded)
            guard parts.count == 2, parts[0].utf8.allSatisfy(Self.isOfName) else { return false }
            // libpq accepts this spelling of JDBC's in URIs only.
            if parts == ["ssl", "true"] { values["sslmode"] = "require" } else { values[parts[0]] = parts[1] }
        }
        return true
    }

    private mutating func readPairs(_ pairs: Bytes) -> Bool {
        let blanks = " \t\n\u{B}\u{C}\r"
        var rest = pairs
        func skipBlanks() { rest = rest.drop(while: blanks.utf8.contains) }
        while true {
            skipBlanks()
            if rest.isEmpty { return true }
            let name = Self.take(upTo: "=" + blanks, &rest)
            skipBlanks()
            guard Self.accept("=", &rest), name.allSatisfy(Self.isOfName) else { return false }
            skipBlanks()
            let isQuoted = Self.accept("'", &rest)
            var value: [UInt8] = []
            while let byte = rest.first, !(isQuoted ? "'" : blanks).utf8.contains(byte) {
                rest = rest.dropFirst()
                if let meant = byte == UInt8(ascii: "\\") ? rest.popFirst() : byte { value.append(meant) }
            }
            guard !isQuoted || Self.accept("'", &rest) else { return false }
            values[String(decoding: name, as: UTF8.self)] = String(decoding: value, as: UTF8.self)
        }
    }

    private mutating func store(_ name: String, _ encoded: Bytes) {
        if !encoded.isEmpty { values[name] = Self.decoded(encoded) }
    }

    private static func decoded(_ bytes: Bytes) -> String {
        PercentEncoding.lenientlyDecoded(String(decoding: bytes, as: UTF8.self))
    }

    private static func isOfName(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "_") || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
    }

    private static func accept(_ sign: Unicode.Scalar, _ rest: inout Bytes) -> Bool {
        guard rest.first == UInt8(ascii: sign) else { return false }
        rest = rest.dropFirst()
        return true
    }

    private static func take(upTo signs: String, _ rest: inout Bytes) -> Bytes {
        let taken = rest.prefix { !signs.utf8.contains($0) }
        rest = rest.dropFirst(taken.count)
        return taken
    }
}
