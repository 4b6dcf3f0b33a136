/// CREATE, ALTER, REFRESH and DROP MIRROR.
public enum MirrorStatement: Sendable, Hashable {
    case create(ObjectName, source: ObjectName, ifNotExists: Bool)
    case refresh(ObjectName)
    case pause(ObjectName, isPaused: Bool)
    case drop(ObjectName, ifExists: Bool, cascade: Bool)

    var tag: String {
        switch self {
        case .create: "CREATE MIRROR"
        case .refresh: "REFRESH MIRROR"
        case .pause: "ALTER MIRROR"
        case .drop: "DROP MIRROR"
        }
    }
}
