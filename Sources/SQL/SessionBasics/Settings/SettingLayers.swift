/// The settings that SET and SET LOCAL have changed. A savepoint keeps a copy.
package struct SettingLayers: Sendable, Equatable {
    package var session: [String: String]
    package var local: [String: String]

    package init(session: [String: String] = [:], local: [String: String] = [:]) {
        (self.session, self.local) = (session, local)
    }
}
