// All scans here record what they fetch. A row that a search misses is missing from some list at a
// place that was read, so a serializable transaction conflicts with whoever adds it there.
#include "writer-node/executor/postings.h"

#include <algorithm>

#include "writer-node/catalog/inverted_index.h"

namespace borealis::executor {
namespace {

using PostingsPtr = std::unique_ptr<Postings>;
using NextPosting = SqlResult<std::optional<Bytes>>;

// What all lists of one search may hold at a time; a larger search reads the table instead.
constexpr size_t kGatheredPostingsMax = 100'000;
constexpr size_t kPostingListsMax = 1024;
constexpr uint32_t kFirstPostingsPage = 64, kPostingsPageMax = 1024;

SqlResult<txn::ScanPage> ScanPostings(ExecState* state, const txn::ScanSpec& spec) {
  SQL_RETURN_IF_ERROR(state->CheckCancelNow());
  auto page = state->txn().Scan(spec);
  if (!page.ok()) return state->TxnError(page.status());
  return std::move(*page);
}

// The rows of one term, fetched a page at a time from where they are asked for.
class TermPostings final : public Postings {
 public:
  TermPostings(ExecState* state, Bytes prefix)
      : state_(state),
        prefix_(std::move(prefix)),
        spec_{prefix_, wire::PrefixEnd(prefix_), false, kFirstPostingsPage} {}

  NextPosting Seek(const Bytes& from) override {
    while (true) {
      for (; next_ < page_.size(); ++next_) {
        const ByteView row = ByteView(page_[next_].key).substr(prefix_.size());
        if (row >= from) return std::optional<Bytes>(row);
      }
      if (!more_) return std::optional<Bytes>();
      spec_.start = std::max(spec_.start, prefix_ + from);
      SQL_ASSIGN_OR_RETURN(txn::ScanPage page, ScanPostings(state_, spec_));
      page_ = std::move(page.rows);
      next_ = 0;
      more_ = page.more;
      spec_.start = std::move(page.resume);
      spec_.rows_max = std::min(spec_.rows_max * 2, kPostingsPageMax);
    }
  }

 private:
  ExecState* const state_;
  const Bytes prefix_;
  txn::ScanSpec spec_;
  std::vector<txn::KeyValue> page_;
  size_t next_ = 0;
  bool more_ = true;
};

class GatheredPostings final : public Postings {
 public:
  explicit GatheredPostings(std::vector<Bytes> rows) : rows_(std::move(rows)) {
    std::sort(rows_.begin(), rows_.end());
  }

  NextPosting Seek(const Bytes& from) override {
    const auto found = std::lower_bound(rows_.begin(), rows_.end(), from);
    return found == rows_.end() ? std::nullopt : std::optional(*found);
  }

 private:
  std::vector<Bytes> rows_;
};

class CombinedPostings final : public Postings {
 public:
  CombinedPostings(bool all_of, std::vector<PostingsPtr> parts)
      : all_of_(all_of), parts_(std::move(parts)) {}

  NextPosting Seek(const Bytes& from) override {
    // An intersection moves its parts beyond `from`, so they must not be asked for less again.
    if (!ended_ && (!found_ || *found_ < from)) {
      SQL_ASSIGN_OR_RETURN(found_, all_of_ ? SeekInAll(from) : SeekInAny(from));
      ended_ = !found_;
    }
    return found_;
  }

 private:
  // Lets each list skip to the latest row of the others, until all agree.
  NextPosting SeekInAll(Bytes from) {
    for (size_t i = 0, agreeing = 0; agreeing < parts_.size(); i = (i + 1) % parts_.size()) {
      SQL_ASSIGN_OR_RETURN(std::optional<Bytes> next, parts_[i]->Seek(from));
      if (!next) return next;
      agreeing = *next == from ? agreeing + 1 : 1;
      from = std::move(*next);
    }
    return std::optional(std::move(from));
  }

  NextPosting SeekInAny(const Bytes& from) {
    std::optional<Bytes> first;
    for (const PostingsPtr& part : parts_) {
      SQL_ASSIGN_OR_RETURN(std::optional<Bytes> next, part->Seek(from));
      if (next && (!first || *next < *first)) first = std::move(next);
    }
    return first;
  }

  const bool all_of_;
  std::vector<PostingsPtr> parts_;
  std::optional<Bytes> found_;
  bool ended_ = false;
};

// Opens the lists of one search. A null list stands for all rows.
class PostingsOpener {
 public:
  PostingsOpener(ExecState* state, const catalog::TableCodec& codec)
      : state_(state), codec_(codec) {}

  SqlResult<PostingsPtr> Open(const planner::IndexSearch& search) {
    if (search.argument == nullptr) {
      return Combine(!search.any_of, search.parts, [this](const auto& part) { return Open(part); });
    }
    const catalog::IndexColumn& column =
        codec_.table().FindIndex(search.index)->columns[search.column];
    SQL_ASSIGN_OR_RETURN(const Datum argument, state_->Eval(*search.argument));
    SQL_ASSIGN_OR_RETURN(const sql::TermSearch terms,
                         sql::SearchFor(catalog::TermSourceOf(codec_.table(), column), search.op,
                                        argument, state_->eval.session));
    return OpenTerms(search, terms);
  }

 private:
  template <typename Parts, typename OpenPart>
  SqlResult<PostingsPtr> Combine(bool all_of, const Parts& parts, const OpenPart& open) {
    std::vector<PostingsPtr> lists;
    for (const auto& part : parts) {
      SQL_ASSIGN_OR_RETURN(PostingsPtr list, open(part));
      if (list == nullptr && !all_of) return list;
      if (list != nullptr) lists.push_back(std::move(list));
    }
    if (lists.empty() && all_of) return PostingsPtr();
    if (lists.size() == 1) return std::move(lists[0]);
    return PostingsPtr(std::make_unique<CombinedPostings>(all_of, std::move(lists)));
  }

  SqlResult<PostingsPtr> OpenTerms(const planner::IndexSearch& in, const sql::TermSearch& search) {
    using enum sql::TermSearch::Kind;
    if (search.kind == kAnd || search.kind == kOr) {
      return Combine(search.kind == kAnd, search.parts,
                     [&](const sql::TermSearch& part) { return OpenTerms(in, part); });
    }
    if (search.kind == kAll || ++lists_ > kPostingListsMax) return PostingsPtr();
    const ByteView index = codec_.index(in.index).prefix();
    Bytes first = catalog::TermPrefix(index, in.column, search.first, search.kind == kTerm);
    if (search.kind == kTerm) return PostingsPtr(std::make_unique<TermPostings>(state_, first));
    return Gather(
        {first, wire::PrefixEnd(catalog::TermPrefix(index, in.column, search.last, false))});
  }

  // The rows of several terms are not in order, so they are all fetched and sorted.
  SqlResult<PostingsPtr> Gather(txn::ScanSpec spec) {
    std::vector<Bytes> rows;
    for (bool more = spec.start < spec.end; more;) {
      SQL_ASSIGN_OR_RETURN(txn::ScanPage page, ScanPostings(state_, spec));
      gathered_ += page.rows.size();
      if (gathered_ > kGatheredPostingsMax) return PostingsPtr();
      for (const txn::KeyValue& entry : page.rows) {
        rows.emplace_back(catalog::RowOfInvertedEntry(entry.key));
      }
      more = page.more;
      spec.start = std::move(page.resume);
    }
    return PostingsPtr(std::make_unique<GatheredPostings>(std::move(rows)));
  }

  ExecState* const state_;
  const catalog::TableCodec& codec_;
  size_t lists_ = 0, gathered_ = 0;
};

}  // namespace

SqlResult<std::unique_ptr<Postings>> OpenPostings(ExecState* state,
                                                  const catalog::TableCodec& codec,
                                                  const planner::IndexSearch& search) {
  return PostingsOpener(state, codec).Open(search);
}

}  // namespace borealis::executor
