import Catalog
import Testing

@testable import DropIn

struct SourceSessionTests {
    @Test func aUsersSettingsAreNoDefaultsOfOthers() {
        let session: SourceSession = SourceSession(
            user: "bi", database: "shop",
            stored: [["", "app.lang", "en"], ["", "work_mem", "1GB"], ["bi", "app.firm", "7"]],
            current: [["timezone", "Asia/Tokyo"], ["app.firm", "7"], ["app.unset", ""], ["app.site", "2"]])
        #expect(session.alias.settings == ["app.lang": "en", "timezone": "Asia/Tokyo"])
        #expect(session.roleSettings == ["bi": ["app.firm": "7", "app.site": "2"]])
    }

    @Test func aSearchPathIsAList() {
        let sql: String = SourceSession.statement(setting: "search_path", to: #""$user", Till, "A, b""#, of: "bi")
        #expect(sql == #"ALTER ROLE "bi" SET "search_path" = '$user', 'till', 'A, b'"#)
    }
}
