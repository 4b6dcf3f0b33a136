package import Base

extension LeibrixError {
    package static var failedTransaction: LeibrixError {
        LeibrixError(
            .failedTransaction, "current transaction is aborted, commands ignored until end of transaction block", hint: "ROLLBACK, or ROLLBACK TO a savepoint.")
    }
}
