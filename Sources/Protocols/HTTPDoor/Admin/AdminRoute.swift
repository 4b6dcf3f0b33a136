// The admin API. Each request becomes one SQL statement that runs as the caller, so rights, quotas and routing are
// those of SQL. The table below drives both the routing and the OpenAPI document.
internal import Base

struct AdminRoute: Sendable {
    /// A kind of object.
    enum Kind: String, CaseIterable { case tenant, catalog, dataset, source, stream, view, sink }
    enum Action: String { case list, create, get, alter, drop, refresh, refreshTogether, epochs }

    let kind: Kind
    let action: Action

    static let all = Kind.allCases.flatMap { kind -> [AdminRoute] in
        let actions: [Action] =
            switch kind {
            case .tenant: [.list, .create, .get, .alter, .drop]
            case .dataset: [.list, .create, .get, .alter, .drop, .refresh, .refreshTogether, .epochs]
            case .catalog, .stream, .view: [.list, .create, .get, .drop]
            case .source, .sink: [.list, .get, .drop]
            }
        return actions.map { AdminRoute(kind: kind, action: $0) }
    }

    var method: String {
        switch action {
        case .list, .get, .epochs: "GET"
        case .create, .refresh, .refreshTogether: "POST"
        case .alter: "PATCH"
        case .drop: "DELETE"
        }
    }

    var template: String {
        let collection = "\(HTTPPaths.admin)\(kind.rawValue)s"
        return switch action {
        case .list, .create: collection
        case .get, .alter, .drop: collection + "/{name}"
        case .refresh, .epochs: collection + "/{name}/\(action.rawValue)"
        case .refreshTogether: HTTPPaths.admin + "refresh"
        }
    }

    /// The members of its body.
    var members: [String] {
        switch (action, kind) {
        case (.create, .dataset): ["name", "source", "options"]
        case (.create, .stream), (.create, .view): ["name", "query"]
        case (.create, _): ["name", "options"]
        case (.alter, _): ["options"]
        case (.refresh, _): ["snapshot", "full", "force"]
        case (.refreshTogether, _): ["datasets", "snapshots", "full", "force"]
        default: []
        }
    }

    var successStatus: Int { action == .create ? 201 : 200 }

    /// The routes of a path, one a method.
    static func matching(_ path: String) -> [AdminRoute] {
        guard let template = Self.template(of: path) else { return [] }
        return all.filter { $0.template == template }
    }

    /// The path with `{name}` for its object's name; nil outside the admin API.
    static func template(of path: String) -> String? {
        guard path.hasPrefix(HTTPPaths.admin) else { return nil }
        var segments = segments(path)
        if segments.count > 1, !segments[1].isEmpty { segments[1] = "{name}" }
        return HTTPPaths.admin + segments.joined(separator: "/")
    }

    /// Empty where the path names a collection.
    static func name(in path: String) throws(LeibrixError) -> String {
        guard let name = HTTPPaths.unescaped(segments(path).dropFirst().first ?? "") else {
            throw LeibrixError(
                .invalidName, "the name in the path cannot be decoded", hint: "Percent-encode it as UTF-8.")
        }
        return name
    }

    static func segments(_ path: String) -> [Substring] {
        path.dropFirst(HTTPPaths.admin.count).split(separator: "/", omittingEmptySubsequences: false)
    }
}
