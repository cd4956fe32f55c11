// Values of the geometric types, and plane geometry on them.
//
// A value is held in PostgreSQL's binary format. As there, most comparisons of coordinates have a
// tolerance, so the types have no order and no hash.
#pragma once

#include <cmath>
#include <optional>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/work_meter.h"

namespace borealis::sql::geometry {

struct Point {
  static constexpr TypeOid kOid = 600;
  double x = 0, y = 0;
};
struct Segment {
  static constexpr TypeOid kOid = 601;
  Point from = {}, to = {};
};
struct Path {
  static constexpr TypeOid kOid = 602;
  bool closed = false;
  std::vector<Point> points = {};  // at least one
};
struct Box {
  static constexpr TypeOid kOid = 603;
  Point high = {}, low = {};
};
struct Polygon {
  static constexpr TypeOid kOid = 604;
  std::vector<Point> points = {};  // at least one
};
// The points with a * x + b * y + c = 0.
struct Line {
  static constexpr TypeOid kOid = 628;
  double a = 0, b = 0, c = 0;
};
struct Circle {
  static constexpr TypeOid kOid = 718;
  Point center = {};
  double radius = 0;
};

// Returns the type that a subscript of a shape selects; 0 for any type without such parts.
inline TypeOid PartType(TypeOid type) {
  if (type == Point::kOid || type == Line::kOid) return oid::kFloat8;
  return type == Segment::kOid || type == Box::kOid ? Point::kOid : 0;
}

// Any shape, as the numbers of its binary format. Points take two.
struct Coordinates {
  std::vector<double> numbers = {};
  bool closed = false;  // of a path
};
// Damaged bytes read as zeros.
Coordinates CoordinatesOf(TypeOid type, const Datum& value);
Datum ShapeDatum(TypeOid type, const Coordinates& coordinates);

inline constexpr double kTolerance = 1e-6;
inline bool Near(double a, double b) {
  return a == b || std::fabs(a - b) <= kTolerance;
}
inline bool Below(double a, double b) {
  return a + kTolerance < b;
}
inline bool NotAbove(double a, double b) {
  return a <= b + kTolerance;
}
// Orders as float8 does, with NaN above all numbers.
inline bool FloatLess(double a, double b) {
  return !std::isnan(a) && (std::isnan(b) || a < b);
}

bool Same(Point a, Point b);
bool Same(const Line& a, const Line& b);
double Distance(Point a, Point b);
// Both return infinity for a vertical direction.
double Slope(Point a, Point b);
double Slope(const Line& line);
double NormalSlope(Point a, Point b);
Line LineThrough(Point point, double slope);
Point Midpoint(Point a, Point b);
Box BoxAround(const std::vector<Point>& points);
Circle MeanCircle(const Polygon& polygon);

// Returns the segments between neighbors. The one that closes the figure comes first.
std::vector<Segment> Edges(const std::vector<Point>& points, bool closed);
std::vector<Segment> Edges(const Box& box);

bool Contains(const Box& box, Point point);
bool Contains(const Box& outer, const Box& inner);
bool Contains(const Line& line, Point point);
bool Contains(const Segment& segment, Point point);
// The boundary counts as inside.
bool Encloses(const std::vector<Point>& ring, Point point);

std::optional<Point> Crossing(const Line& a, const Line& b);
std::optional<Point> Crossing(const Segment& segment, const Line& line);
std::optional<Point> Crossing(const Segment& a, const Segment& b);
bool Overlap(const Box& a, const Box& b);
bool Overlap(const Box& box, const Segment& segment);
double Distance(const Line& a, const Line& b);

// The point of the first shape that is nearest to the second. The distance is NaN if there is none.
struct Nearest {
  Point point = {};
  double distance = 0;
};
Nearest NearestOn(const Line& line, Point point);
Nearest NearestOn(const Segment& segment, Point point);
Nearest NearestOn(const Segment& segment, const Line& line);
Nearest NearestOn(const Segment& segment, const Segment& other);
Nearest NearestOn(const Box& box, Point point);
Nearest NearestOn(const Box& box, const Segment& segment);
// Returns 0 if there are no edges.
double Distance(const std::vector<Segment>& edges, Point point);

// These compare each edge with each, so they can be cancelled.
SqlResult<bool> AnyCrossing(const std::vector<Segment>& a, const std::vector<Segment>& b,
                            WorkMeter* meter);
SqlResult<std::optional<double>> Distance(const std::vector<Segment>& a,
                                          const std::vector<Segment>& b, WorkMeter* meter);
SqlResult<bool> Same(const Polygon& a, const Polygon& b, WorkMeter* meter);
SqlResult<bool> Overlap(const Polygon& a, const Polygon& b, WorkMeter* meter);
SqlResult<bool> Contains(const Polygon& outer, const Polygon& inner, WorkMeter* meter);

}  // namespace borealis::sql::geometry
