internal import Glibc

/// The terms of a tenant's account for learning. docs/operate/sizing.md states them.
package enum AccountLimits {
    /// Of a statement's CPU time, with `rerun_cpu` on top; and of the time that learned things have saved it.
    static let statementPercent: Int = 80
    static let savedPercent: Int = 50
    /// What the first statements may have built. Tests that need builds on any machine set more.
    package static let openingNanos: Int =
        unsafe getenv("LBX_TEST_OPENING_NANOS").flatMap { unsafe Int(String(cString: $0)) } ?? 600_000_000
    /// Checks begin as if statements had taken so long.
    static let openingStatementNanos: Int = 2_000_000_000
    /// So that a long busy time does not pay for an endless burst.
    static let balanceNanosMax: Int = 600_000_000_000
    static let checkNanosMax: Int = 60_000_000_000
    /// Estimates are rough, so work that has begun may overdraw by so much.
    package static let overdraftNanos: Int = 250_000_000

    /// A job waits for funds for so long. Then it is stopped, since it holds the rows of tables, and a paused build
    /// also its working memory.
    static let unfundedNanosMax: UInt64 = 60_000_000_000
    /// Paused builds in one process. Each has a thread.
    static let pausedBuildsMax: Int = 4
    static let claimLifeNanos: UInt64 = 10_000_000_000
    /// Rows of leibrix.learning. The cheapest are added up in one.
    static let itemsMax: Int = 1_024
}
