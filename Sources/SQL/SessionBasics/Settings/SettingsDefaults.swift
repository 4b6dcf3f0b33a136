package import Base
internal import Platform

/// What every session starts with: the table's values and those the server knows when it starts.
package struct SettingsDefaults: Sendable {
    package var values: [String: String]
    package var zones: TimeZoneNames
    package let isFollower: Bool
    package let fence: (@Sendable () -> LeibrixError?)?

    package init(_ configuration: SQLServerConfiguration, zones: TimeZoneNames) {
        values = Dictionary(uniqueKeysWithValues: SettingDefinition.all.map { ($0.name, $0.initial) })
        values["server_version"] = "\(configuration.compatibleVersion) (Leibrix \(configuration.productVersion))"
        values["server_version_num"] = String(configuration.compatibleVersionNumber)
        values["max_connections"] = String(configuration.connectionsMax)
        isFollower = configuration.follower != nil
        if isFollower { (values["in_hot_standby"], values["transaction_read_only"]) = ("on", "on") }
        fence = configuration.fence
        self.zones = zones
    }

    /// Names as clients expect them reported and listed, where that is not lower case.
    static let shownNames = ["datestyle": "DateStyle", "intervalstyle": "IntervalStyle", "timezone": "TimeZone"]

    package static func shown(_ name: String) -> String { shownNames[name] ?? name }
}

extension SettingsDefaults {
    /// How long a write waits for a database that has not reached its log archive yet.
    private static let writePauseWaitMS: Int = 3_000
    private static let writePausePollMS: Int = 20
    private static let writeWaits = BlockingPool(name: "write-waits", threads: 4)

    /// Whether a statement has failed for that reason.
    package func isWritePause(_ error: LeibrixError) -> Bool {
        error.code == .notReady && fence?()?.message == error.message
    }

    /// Returns whether writes are taken now.
    package func awaitWrites() async -> Bool {
        // From now, so that waiting for a thread counts too.
        let deadline: UInt64 = Clock.system.monotonicNanos() + UInt64(Self.writePauseWaitMS) * 1_000_000
        try? await Self.writeWaits.run { [fence] in
            while fence?() != nil, Clock.system.monotonicNanos() < deadline {
                Pause.milliseconds(Self.writePausePollMS)
            }
        }
        return fence?() == nil
    }
}
