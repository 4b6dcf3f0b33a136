
Ctype.googleapis.com/arrow.flight.protocol.sql.CommandStatementQuery
SELECT ?, a ? 'b' WHERE c=?