// Declares the syntax tree of expressions and type names.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "writer-node/parser/ast_base.h"

namespace borealis::parser {

// A type as written: varchar(10), pg_catalog.int4, text[].
struct TypeName {
  QualifiedName names;  // the grammar writes built-in spellings as pg_catalog.<internal name>
  std::vector<int32_t> modifiers;  // varchar(10): {10}; numeric(10,2): {10, 2}; empty: none
  int array_dimensions = 0;        // text[][]: 2
  int location = -1;
  bool of_column = false;  // table.column%TYPE, in the signature of a routine
};

enum class ExprKind : uint8_t {
  kColumnRef,
  kParam,
  kConstant,
  kCast,
  kOperator,
  kAnyAll,
  kDistinct,
  kNullIf,
  kInList,
  kBetween,
  kBool,
  kNullTest,
  kBooleanTest,
  kFunction,
  kCase,
  kCoalesce,
  kMinMax,
  kSubquery,
  kRow,
  kArray,
  kSubscript,
  kField,
  kCollate,
  kDefault,
};

struct Expr {
  Expr(ExprKind k, int loc) : kind(k), location(loc) {}
  virtual ~Expr() = default;
  const ExprKind kind;
  int location;
};

// a, t.a, s.t.a, *, t.*
struct ColumnRef final : Expr {
  explicit ColumnRef(int loc) : Expr(ExprKind::kColumnRef, loc) {}
  QualifiedName name;  // without the star
  bool star = false;
};

// $n, n >= 1
struct ParamRef final : Expr {
  explicit ParamRef(int loc) : Expr(ExprKind::kParam, loc) {}
  int number = 0;
};

enum class ConstantKind : uint8_t { kNull, kBoolean, kInteger, kNumeric, kString, kBitString };
struct Constant final : Expr {
  explicit Constant(int loc) : Expr(ExprKind::kConstant, loc) {}
  ConstantKind constant_kind = ConstantKind::kNull;
  int32_t integer = 0;  // kInteger (fits int4); kBoolean: 0 or 1
  std::string text;     // kNumeric: digits as written (may be an int8); kString; kBitString: "b101"
};

struct CastExpr final : Expr {
  explicit CastExpr(int loc) : Expr(ExprKind::kCast, loc) {}
  ExprPtr arg;
  TypeName type;
};

// left is null for a prefix operator. LIKE is "~~", NOT LIKE "!~~", ILIKE "~~*", SIMILAR TO "~".
struct OperatorExpr final : Expr {
  explicit OperatorExpr(int loc) : Expr(ExprKind::kOperator, loc) {}
  QualifiedName name;  // {"="} or {"pg_catalog", "~"}
  ExprPtr left;
  ExprPtr right;
};

// left op ANY (array) / left op ALL (array)
struct AnyAllExpr final : Expr {
  explicit AnyAllExpr(int loc) : Expr(ExprKind::kAnyAll, loc) {}
  QualifiedName op;
  bool all = false;
  ExprPtr left;
  ExprPtr array;
};

struct DistinctExpr final : Expr {  // left IS [NOT] DISTINCT FROM right
  explicit DistinctExpr(int loc) : Expr(ExprKind::kDistinct, loc) {}
  bool negated = false;
  ExprPtr left;
  ExprPtr right;
};

struct NullIfExpr final : Expr {
  explicit NullIfExpr(int loc) : Expr(ExprKind::kNullIf, loc) {}
  ExprPtr left;
  ExprPtr right;
};

struct InListExpr final : Expr {  // left [NOT] IN (list)
  explicit InListExpr(int loc) : Expr(ExprKind::kInList, loc) {}
  bool negated = false;
  ExprPtr left;
  std::vector<ExprPtr> list;
};

struct BetweenExpr final : Expr {
  explicit BetweenExpr(int loc) : Expr(ExprKind::kBetween, loc) {}
  bool negated = false;
  bool symmetric = false;
  ExprPtr arg;
  ExprPtr low;
  ExprPtr high;
};

enum class BoolOp : uint8_t { kAnd, kOr, kNot };
struct BoolExpr final : Expr {
  explicit BoolExpr(int loc) : Expr(ExprKind::kBool, loc) {}
  BoolOp op = BoolOp::kAnd;
  std::vector<ExprPtr> args;  // kNot: one; else two or more
};

struct NullTest final : Expr {
  explicit NullTest(int loc) : Expr(ExprKind::kNullTest, loc) {}
  bool is_null = true;  // false: IS NOT NULL
  ExprPtr arg;
};

enum class BooleanTestKind : uint8_t {
  kIsTrue,
  kIsNotTrue,
  kIsFalse,
  kIsNotFalse,
  kIsUnknown,
  kIsNotUnknown
};
struct BooleanTest final : Expr {
  explicit BooleanTest(int loc) : Expr(ExprKind::kBooleanTest, loc) {}
  BooleanTestKind test = BooleanTestKind::kIsTrue;
  ExprPtr arg;
};

enum class NullsOrder : uint8_t { kDefault, kFirst, kLast };
struct SortItem {
  ExprPtr expr;
  bool descending = false;
  NullsOrder nulls = NullsOrder::kDefault;
};

enum class FrameMode : uint8_t { kRange, kRows, kGroups };
enum class FrameBoundKind : uint8_t {
  kUnboundedPreceding,
  kPreceding,
  kCurrentRow,
  kFollowing,
  kUnboundedFollowing
};
enum class FrameExclusion : uint8_t { kNoOthers, kCurrentRow, kGroup, kTies };
struct FrameBound {
  FrameBoundKind kind = FrameBoundKind::kCurrentRow;
  ExprPtr offset = {};  // of kPreceding and kFollowing
};

// An item of the WINDOW clause, or what follows OVER. "OVER w" has only `name`; "OVER (w ...)" and
// "WINDOW v AS (w ...)" have w as `base_name`.
struct WindowSpec {
  std::string name;
  std::string base_name;
  std::vector<ExprPtr> partition_by;
  std::vector<SortItem> order_by;
  bool has_frame = false;  // false: the frame below is the default one
  FrameMode mode = FrameMode::kRange;
  FrameBound start = {FrameBoundKind::kUnboundedPreceding};
  FrameBound end = {FrameBoundKind::kCurrentRow};
  FrameExclusion exclusion = FrameExclusion::kNoOthers;
  int location = -1;
};

// f(a, b), count(*), count(DISTINCT a), string_agg(a ORDER BY b), sum(a) FILTER (WHERE c).
// CURRENT_TIMESTAMP and its like are functions without arguments of the same name, with
// sql_value_function set and, for CURRENT_TIMESTAMP(3), one constant argument.
struct FunctionCall final : Expr {
  explicit FunctionCall(int loc) : Expr(ExprKind::kFunction, loc) {}
  QualifiedName name;
  std::vector<ExprPtr> args;
  bool star = false;
  bool distinct = false;
  bool variadic = false;
  bool sql_value_function = false;
  std::vector<SortItem> order_by;
  ExprPtr filter;
  std::vector<std::string> arg_names;  // of f(a, name => b): {"", "name"}; empty if none is named
  bool within_group = false;           // order_by is that of WITHIN GROUP (ORDER BY ...)
  bool grouping = false;               // GROUPING(args); the name is "grouping"
  bool sql_syntax = false;             // written with key words, like EXTRACT(a FROM b)
  std::unique_ptr<WindowSpec> over;
  bool procedure = false;  // it is that of CALL
};

struct CaseWhen {
  ExprPtr condition;
  ExprPtr result;
};
struct CaseExpr final : Expr {
  explicit CaseExpr(int loc) : Expr(ExprKind::kCase, loc) {}
  ExprPtr arg;  // CASE arg WHEN ...; may be null
  std::vector<CaseWhen> whens;
  ExprPtr otherwise;  // may be null
};

struct CoalesceExpr final : Expr {
  explicit CoalesceExpr(int loc) : Expr(ExprKind::kCoalesce, loc) {}
  std::vector<ExprPtr> args;
};

struct MinMaxExpr final : Expr {
  explicit MinMaxExpr(int loc) : Expr(ExprKind::kMinMax, loc) {}
  bool greatest = true;
  std::vector<ExprPtr> args;
};

enum class SubqueryKind : uint8_t { kExists, kAny, kAll, kScalar, kArray };
struct SubqueryExpr final : Expr {
  explicit SubqueryExpr(int loc) : Expr(ExprKind::kSubquery, loc) {}
  SubqueryKind subquery_kind = SubqueryKind::kScalar;
  ExprPtr test;      // kAny, kAll: the left side
  QualifiedName op;  // kAny, kAll: {"="} for IN
  SelectPtr select;
};

struct RowExpr final : Expr {
  explicit RowExpr(int loc) : Expr(ExprKind::kRow, loc) {}
  std::vector<ExprPtr> args;
};

struct ArrayExpr final : Expr {
  explicit ArrayExpr(int loc) : Expr(ExprKind::kArray, loc) {}
  std::vector<ExprPtr> elements;
};

// [upper], or the slice [lower:upper], of which either bound may be null.
struct Subscript {
  bool is_slice = false;
  ExprPtr lower;
  ExprPtr upper;
};

struct SubscriptExpr final : Expr {  // arg[i][j]
  explicit SubscriptExpr(int loc) : Expr(ExprKind::kSubscript, loc) {}
  ExprPtr arg;
  std::vector<Subscript> subscripts;
};

struct FieldExpr final : Expr {  // (arg).name, (arg).*
  explicit FieldExpr(int loc) : Expr(ExprKind::kField, loc) {}
  ExprPtr arg;
  std::string name;
  bool star = false;
};

// One step into the target of an assignment: a run of subscripts, or else a field.
struct Indirection {
  std::vector<Subscript> subscripts;
  std::string field;
};

struct CollateExpr final : Expr {
  explicit CollateExpr(int loc) : Expr(ExprKind::kCollate, loc) {}
  ExprPtr arg;
  QualifiedName collation;
};

struct DefaultExpr final : Expr {  // DEFAULT in INSERT ... VALUES and UPDATE ... SET
  explicit DefaultExpr(int loc) : Expr(ExprKind::kDefault, loc) {}
};

}  // namespace borealis::parser
