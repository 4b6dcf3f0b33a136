import Testing

@testable import StreamEngine

struct TimeTextTests {
    @Test(arguments: ["1e30 seconds", "nan hours", "3e9 months", "9e17 us 9e17 us 9e17 us 9e17 us 9e17 us", "99999999999:00:00", "00:00:inf"])
    func anIntervalThatIsTooLongIsNone(_ text: String) { #expect(TimeText.interval(text) == nil) }

    @Test(arguments: ["300000-01-01", "2024-01-01 -99999999999999:00", "2024-01-01 00:00:-inf"])
    func aMomentOutOfRangeIsNone(_ text: String) { #expect(TimeText.timestamp(text) == nil) }
}
