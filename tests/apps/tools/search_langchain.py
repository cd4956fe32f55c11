"""Stores and searches documents with LangChain's PGVector, and exchanges binary vectors."""

import psycopg
from langchain_core.embeddings import DeterministicFakeEmbedding
from langchain_postgres import PGVector
from pgvector.psycopg import HalfVector, SparseVector, Vector, register_vector

store = PGVector(DeterministicFakeEmbedding(size=64), connection="postgresql+psycopg://")
numbers = range(200)
store.add_texts([f"text {n}" for n in numbers], [{"n": n} for n in numbers], [str(n) for n in numbers])
assert store.similarity_search("text 7", k=1)[0].id == "7"
assert {found.id for found in store.similarity_search("text 7", filter={"n": {"$gt": 197}})} == {"198", "199"}
assert store.max_marginal_relevance_search("text 9")[0].id == "9"
store.delete(["7"])
assert store.similarity_search("text 7", k=1)[0].id != "7"

with psycopg.connect() as db:
    register_vector(db)
    for kind, text in ((Vector, "[1.5,0,-2]"), (HalfVector, "[1.5,0,-2]"), (SparseVector, "{1:1.5,3:-2}/3")):
        back, shown = db.execute("SELECT %(v)b, %(v)b::text", {"v": kind([1.5, 0, -2])}, binary=True).fetchone()
        assert shown == text and (list(back) if kind is Vector else back.to_list()) == [1.5, 0, -2]
