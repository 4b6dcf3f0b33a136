// Which places a connector's options name. Connectors differ in their options' names, so a value that looks like a place is one whatever its name.
internal import Platform
internal import Base
public import Catalog
internal import Columnar
internal import Synchronization

extension ConnectorSpec {
    private static let files: Set<String> = ["path", "folder", "directory", "dead_letter"]
    private static let servers: Set<String> = ["host", "hostaddr", "server", "servers", "address", "brokers", "bootstrap.servers", "endpoint"]

    func checkPlaces(of options: [SpecOption], _ check: PlaceCheck) throws(LeibrixError) {
        // Makes rows of its own texts.
        if kind.lowercased() == "generator" { return }
        let port = options.last { $0.name.lowercased() == "port" }?.value.optionText
        var servers = 0
        for option in options where !RecordFormat.options.contains(option.name.lowercased()) {
            guard let text = option.value.optionText else { continue }
            for place in try places(option, text, port) {
                if case .host = place { servers += 1 }
                do throws(LeibrixError) { try check(place) } catch {
                    var error = error
                    error.position = error.position ?? option.position
                    throw error
                }
            }
        }
        if isPostgres, servers == 0 { throw unnamed(nil) }
    }

    /// The places that the options name, as far as their variables are known.
    public func places(_ context: ConnectorContext) -> [Place] {
        let found = Lock<[Place]>([])
        let collect: PlaceCheck = { place in found.withLock { $0.append(place) } }
        var open = context
        open.checkPlace = nil
        try? checkPlaces(of: (try? expanded(open)) ?? [], collect)
        return found.withLock { $0 }
    }

    /// Names of variables in the options.
    public var variableNames: [String] {
        options.flatMap { option -> [String] in
            guard let text = option.value.optionText else { return [] }
            var names: [String] = []
            var rest = text[...]
            while let start = rest.firstRange(of: "${"), let end = rest[start.upperBound...].firstIndex(of: "}") {
                names.append(String(rest[start.upperBound..<end]))
                rest = rest[end...]
            }
            return names
        }
    }

    private var isPostgres: Bool { kind.lowercased().hasPrefix("postgres") }

    private func places(_ option: SpecOption, _ text: String, _ port: String?) throws(LeibrixError) -> [Place] {
        let name = option.name.lowercased()
        if Self.files.contains(name) || name.hasSuffix(".location") || name.hasSuffix(".file") { return [Place(text)] }
        if isPostgres, ["host", "uri", "connection"].contains(name) {
            let parameters = name == "host" ? PostgresParameters(host: text, port: port) : PostgresParameters(text)
            guard let places = parameters?.places else { throw unnamed(option) }
            return places
        }
        if Self.servers.contains(name) {
            return text.parts(between: ",").map { part in
                if Place.isWhole(part) { return Place(part) }
                let server = Place.server(part.parts(between: " ").joined())
                if case .host(let host, nil) = server { return .host(host, port: port) }
                return server
            }
        }
        return Place.isWhole(text) && text != "/" ? [Place(text)] : []
    }

    private func unnamed(_ option: SpecOption?) -> LeibrixError {
        LeibrixError(.streamConfiguration, "\"\(name)\" does not say which server it reads", hint: "Give host, or a uri with one.", position: option?.position)
    }
}

extension Value {
    fileprivate var optionText: String? {
        switch self {
        case .string(let text): text
        case .integer(let number): String(number)
        default: nil
        }
    }
}
