internal import CDuckDB

/// What a function or a statement depends on, beside its arguments and the rows of its relations.
///
/// The time zone, the dialect and the search path are not among them: they are in the key of every plan and result.
public struct StateDependencies: OptionSet, Sendable, Hashable {
    public let rawValue: UInt32

    public init(rawValue: UInt32) { self.rawValue = rawValue }

    /// The date, or the transaction's time truncated to minutes or more.
    public static let minute: Self = Self(rawValue: LBX_STATE_MINUTE)
    public static let clock: Self = Self(rawValue: LBX_STATE_CLOCK)
    /// The session's settings and its user.
    public static let settings: Self = Self(rawValue: LBX_STATE_SETTINGS)
    /// Roles and privileges.
    public static let roles: Self = Self(rawValue: LBX_STATE_ROLES)
    /// Definitions, and the names and numbers of objects.
    public static let catalog: Self = Self(rawValue: LBX_STATE_CATALOG)
    /// Anything else that changes: sizes, sessions, sequences, and rows that the plan does not name.
    public static let server: Self = Self(rawValue: LBX_STATE_SERVER)
    public static let chance: Self = Self(rawValue: LBX_STATE_CHANCE)
    /// It may change something, so it matters whether and how often it runs.
    public static let effects: Self = Self(rawValue: LBX_STATE_EFFECTS)
    /// A function has not said what it reads, as those of an embedding program do not.
    public static let undeclared: Self = Self(rawValue: LBX_STATE_UNDECLARED)
    /// No state, but a call that the planner can neither compare nor run elsewhere, such as one of a Swift function.
    public static let opaque: Self = Self(rawValue: LBX_STATE_OPAQUE)
}
