"""After a crash of an append, the table must be readable."""
import sys

import deltalake  # type: ignore
from arro3.core import Array, DataType, Table  # type: ignore

if sys.argv[1] == "check":
    query = deltalake.QueryBuilder().register("t", deltalake.DeltaTable("db"))
    assert query.execute("select n from t").read_all().num_rows >= 1, "the first row is lost"
else:
    rows = Table.from_pydict({"n": Array([1], DataType.int64())})
    deltalake.write_deltalake("db", rows, mode="append")
