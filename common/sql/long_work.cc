#include "common/sql/long_work.h"

#include "common/sql/sqlstate.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

SqlStatus FromOwner(const Status& status) {
  if (status.ok()) return {};
  if (status.code() == Code::kCancelled) return {sqlstate::kQueryCanceled, status.message()};
  return SqlStatus(sqlstate::kOutOfMemory, "out of memory").WithDetail(status.message());
}

// An error may quote an argument, and the loop copies a message several times.
void Shorten(std::string* text) {
  constexpr size_t kBytesMax = 1u << 20;
  if (text->size() <= kBytesMax) return;
  *text = text->substr(0, utf8::Previous(*text, kBytesMax + 1)) + "...";
}

}  // namespace

size_t WeightOfParts(const Datum& array_or_record) {
  const bool is_array = array_or_record.kind() == DatumKind::kArray;
  const std::vector<Datum>& parts =
      is_array ? array_or_record.array_value().elements : array_or_record.record_value().fields;
  size_t weight = parts.size() * sizeof(Datum);
  for (size_t i = 0; i < parts.size() && weight < kLongWeight; ++i) {
    const DatumKind kind = parts[i].kind();
    // An array's elements are all of one kind.
    if (is_array && (kind == DatumKind::kInt || kind == DatumKind::kDouble)) break;
    weight += WeightOf(parts[i]);
  }
  return weight;
}

SqlStatus CheckRoomFor(size_t more_bytes) {
  if (work_context.owner == nullptr) return {};
  const UnwatchedScope unwatched;
  return FromOwner(work_context.owner->Check(more_bytes));
}

SqlStatus RunOnSideThread(const std::function<SqlStatus()>& work) {
  SQL_RETURN_IF_ERROR(CheckRoomFor(0));
  SqlStatus status;
  WorkWatch::Outcome outcome = WorkWatch::Outcome::kRunning;
  Status stopped_by;
  SQL_RETURN_IF_ERROR(FromOwner(work_context.owner->RunOnSideThread([&] {
    WorkWatch watch;
    try {
      status = work();
    } catch (const WorkInterrupted&) {
      // The watch knows why.
    }
    const UnwatchedScope unwatched;
    if (!status.ok()) {
      SqlError& error = status.mutable_error();
      for (std::string* text : {&error.message, &error.detail, &error.context}) Shorten(text);
    }
    outcome = watch.outcome();
    stopped_by = watch.status();
  })));
  if (outcome == WorkWatch::Outcome::kNeedsFiber) return work();
  if (outcome == WorkWatch::Outcome::kRunning) return status;
  // Only the fiber can tell why a statement was cancelled.
  if (stopped_by.code() == Code::kCancelled) SQL_RETURN_IF_ERROR(CheckRoomFor(0));
  return FromOwner(stopped_by);
}

}  // namespace borealis::sql
