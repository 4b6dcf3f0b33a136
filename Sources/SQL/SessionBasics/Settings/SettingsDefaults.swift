package import Base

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
