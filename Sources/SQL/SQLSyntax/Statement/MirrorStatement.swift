/// CREATE, ALTER, REFRESH, VERIFY and DROP MIRROR.
public enum MirrorStatement: Sendable, Hashable {
    /// A column list and a WHERE clause are the options `columns` and `where`, as for datasets.
    case create(ObjectName, source: ObjectName, ifNotExists: Bool, options: [StatementOption])
    case refresh(ObjectName)
    case verify(ObjectName, repairs: Bool)
    case pause(ObjectName, isPaused: Bool)
    case set(ObjectName, options: [StatementOption])
    case drop(ObjectName, ifExists: Bool, cascade: Bool)

    var tag: String {
        switch self {
        case .create: "CREATE MIRROR"
        case .refresh: "REFRESH MIRROR"
        case .verify: "VERIFY MIRROR"
        case .pause, .set: "ALTER MIRROR"
        case .drop: "DROP MIRROR"
        }
    }
}
