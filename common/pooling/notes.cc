#include "common/pooling/notes.h"

#include "common/pooling/link.h"

namespace borealis::pooling {
namespace {

enum NoteKind : uint8_t { kItemNote = 1, kProgressNote = 2, kIntentNote = 3, kAdmissionNote = 4 };

// Returns where the message's length belongs.
size_t BeginNote(Bytes* out, NoteKind kind) {
  out->push_back(kNoteMessage);
  const size_t start = out->size();
  PutU32(out, 0);
  PutU8(out, kind);
  return start;
}

void EndNote(Bytes* out, size_t start) {
  SetU32(out->data() + start, __builtin_bswap32(static_cast<uint32_t>(out->size() - start)));
}

}  // namespace

void AppendNote(Bytes* out, const StateItem& item) {
  const size_t start = BeginNote(out, kItemNote);
  PutString(out, item.key);
  PutString(out, item.value);
  EndNote(out, start);
}

void AppendNote(Bytes* out, const Progress& progress) {
  const size_t start = BeginNote(out, kProgressNote);
  PutU64(out, progress.messages_read);
  PutU64(out, progress.intents);
  PutU64(out, progress.committed_upto);
  PutU8(out, progress.committed ? 1 : 0);
  PutU8(out, progress.must_leave ? 1 : 0);
  PutU8(out, progress.block);
  PutString(out, progress.pin);
  EndNote(out, start);
}

void AppendNote(Bytes* out, const Intent& intent) {
  const size_t start = BeginNote(out, kIntentNote);
  PutTxnId(out, intent.txn);
  PutU8(out, intent.after_commit ? 1 : 0);
  PutString(out, intent.answer);
  EndNote(out, start);
}

void AppendNote(Bytes* out, const Admission& admission) {
  const size_t start = BeginNote(out, kAdmissionNote);
  PutU32(out, admission.role);
  PutU32(out, admission.database);
  EndNote(out, start);
}

Result<Note> DecodeNote(ByteView body) {
  ByteReader in(body);
  Note note;
  const uint8_t kind = in.U8();
  if (kind == kItemNote) {
    StateItem& item = note.emplace<StateItem>();
    item.key = in.String();
    item.value = in.String();
  } else if (kind == kProgressNote) {
    Progress& progress = note.emplace<Progress>();
    progress.messages_read = in.U64();
    progress.intents = in.U64();
    progress.committed_upto = in.U64();
    progress.committed = in.U8() != 0;
    progress.must_leave = in.U8() != 0;
    progress.block = in.U8();
    progress.pin = in.String();
  } else if (kind == kIntentNote) {
    Intent& intent = note.emplace<Intent>();
    intent.txn = TakeTxnId(&in);
    intent.after_commit = in.U8() != 0;
    intent.answer = in.String();
  } else if (kind == kAdmissionNote) {
    Admission& admission = note.emplace<Admission>();
    admission.role = in.U32();
    admission.database = in.U32();
  }
  if (!in.ok()) return Corruption("a session's note is truncated");
  return note;
}

}  // namespace borealis::pooling
