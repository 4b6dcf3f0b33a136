// Flags over environment over file over defaults. Every layer is read whole before the next one, so that a mistake in any
// of them is found.
public import Base
internal import Platform
internal import SQLSyntax
internal import TokenAuth

/// Where a setting's value came from.
public enum SettingOrigin: Sendable, Hashable, CustomStringConvertible {
    case standard
    case file(String, line: Int)
    case environment(String)
    case flag(String)

    public var description: String {
        switch self {
        case .standard: "default"
        case .file(let path, let line): "\(path), line \(line)"
        case .environment(let name): name
        case .flag(let flag): flag
        }
    }
}

extension Configuration {
    public struct Loaded: Sendable {
        public var configuration: Configuration
        /// By setting name; those not here have their default.
        public var origins: [String: SettingOrigin]
        /// By setting name: a value that is valid, but may not mean what its author thinks.
        package var warnings: [String: String] = [:]
    }

    /// - Parameters:
    ///   - flags: setting names with their text, already taken from the command line.
    ///   - file: a YAML file; nil for none.
    public static func load(
        flags: [(name: String, value: String)], environment: [String: String], file: String?
    ) throws(LeibrixError) -> Loaded {
        var loaded = Loaded(configuration: Configuration(), origins: [:])
        if let file { try loaded.read(file) }
        try loaded.read(environment)
        for (name, value) in flags {
            guard let setting = Setting.named(name) else { throw unknown(name, "the command line") }
            try loaded.set(setting, value, .flag(setting.flag))
        }
        loaded.configuration.integrations.archive.extensions = loaded.configuration.extensions
        try loaded.configuration.validate()
        return loaded
    }

    fileprivate static func unknown(_ name: String, _ place: String) -> LeibrixError {
        if let refusal = RemovedSettings.refusal(of: name, in: place) { return refusal }
        return LeibrixError(
            .configuration, "there is no setting \(name)", detail: place,
            hint: suggestion(for: name, among: Setting.table.map(\.name), what: "settings"))
    }

    private func validate() throws(LeibrixError) {
        guard (tlsCertificate == nil) == (tlsKey == nil) else {
            let missing = tlsCertificate == nil ? "tls.cert" : "tls.key"
            throw LeibrixError(.configuration, "\(missing) is not set", hint: "tls.cert and tls.key are given together.")
        }
        try integrations.tokens.validate()
        try integrations.pageTokens.validate(beside: integrations.tokens)
        try integrations.archive.validate(self)
        try integrations.checkpoints.validate(isInCluster: !cluster.store.isEmpty)
    }
}

extension Configuration.Loaded {
    fileprivate mutating func read(_ file: String) throws(LeibrixError) {
        let text = try Files.read(file)
        for entry in try YAMLDocument.entries(of: text, file: file) {
            let place = "\(file), line \(entry.line)"
            guard let setting = Setting.named(entry.path) else { throw Configuration.unknown(entry.path, place) }
            if case .file(_, let first)? = origins[setting.name] {
                throw LeibrixError(.configuration, "\(setting.name) stands twice", detail: "\(file), lines \(first) and \(entry.line)")
            }
            try set(setting, entry.value, .file(file, line: entry.line))
        }
    }

    /// Variables that begin with LEIBRIX_. An unknown one is an error: it would be a setting that does nothing.
    fileprivate mutating func read(_ environment: [String: String]) throws(LeibrixError) {
        let byVariable = Dictionary(uniqueKeysWithValues: Setting.table.map { ($0.variable, $0) })
        for (name, value) in environment.sorted(by: { $0.key < $1.key }) where name.hasPrefix("LEIBRIX_") {
            if Configuration.otherVariables.contains(name) || ServiceVariable.matches(name, value) { continue }
            if name.hasPrefix(Configuration.variablePrefix) {
                configuration.secrets[String(name.dropFirst(Configuration.variablePrefix.count))] = value
                continue
            }
            guard let setting = byVariable[name] else {
                if let refusal = RemovedSettings.refusal(of: name) { throw refusal }
                let meant = suggestion(for: name, among: Array(byVariable.keys), what: "variables")
                throw LeibrixError(.configuration, "there is no setting for variable \(name)", hint: meant)
            }
            try set(setting, value, .environment(name))
        }
    }

    fileprivate mutating func set(_ setting: Setting, _ text: String, _ origin: SettingOrigin) throws(LeibrixError) {
        do throws(LeibrixError) {
            try setting.apply(&configuration, text)
        } catch {
            var placed = error
            placed.detail = origin.description
            throw placed
        }
        origins[setting.name] = origin
        // Of the settings' durations only this one deletes data.
        guard setting.name == "archive.retain" else { return }
        warnings[setting.name] = Quantity.ambiguity(ofDuration: text).map {
            "\(setting.name) is \(setting.text(in: configuration)) (\(origin)): \($0)"
        }
    }
}

extension Configuration {
    /// What stands in front of names that options of sources and sinks may use as `${NAME}`.
    static let variablePrefix = "LEIBRIX_VAR_"

    /// Variables with our prefix that are no settings of the server: the file's own, the build's, the tests' and the shell's.
    static let otherVariables: Set<String> = [
        "LEIBRIX_CONFIG", "LEIBRIX_ONLY", "LEIBRIX_HISTORY", "LEIBRIX_EXECUTABLE", "LEIBRIX_QUERIES", "LEIBRIX_SEED", "LEIBRIX_SLT",
        "LEIBRIX_SLT_UPDATE", "LEIBRIX_FAULT", "LEIBRIX_SOAK", "LEIBRIX_SOAK_SECONDS", "LEIBRIX_SURVEY", "LEIBRIX_UPDATE", "LEIBRIX_DEPS",
    ]
}

/// What Kubernetes puts into every container for a Service whose name begins with "leibrix", and Docker for a linked container:
/// LEIBRIX_SERVICE_HOST, LEIBRIX_SERVICE_PORT[_NAME], LEIBRIX_PORT=tcp://10.0.0.1:5433, LEIBRIX_PORT_5433_TCP[_PROTO|_PORT|_ADDR].
enum ServiceVariable {
    static func matches(_ name: String, _ value: String) -> Bool {
        let words = name.split(separator: "_").map(String.init)
        return (1..<max(1, words.count)).contains { isTail(Array(words[$0...]), value) }
    }

    /// What follows the Service's name.
    private static func isTail(_ words: [String], _ value: String) -> Bool {
        switch words.count {
        // A bare number would be a setting that somebody misspelled.
        case 1: words[0] == "PORT" && value.contains("://")
        case 2 where words[1] == "HOST": words[0] == "SERVICE"
        case 3...4 where words[0] == "PORT": Int(words[1]) != nil && ["TCP", "UDP", "SCTP"].contains(words[2])
        default: words.starts(with: ["SERVICE", "PORT"])
        }
    }
}
