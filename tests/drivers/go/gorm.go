package main

import (
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
)

type Tag struct {
	ID   uint
	Name string `gorm:"uniqueIndex;size:20"`
}

type Comment struct {
	ID        uint
	ArticleID uint
	Text      string `gorm:"check:text <> ''"`
}

type Article struct {
	gorm.Model
	Title    string    `gorm:"not null;default:untitled;comment:shown first"`
	Views    int32     `gorm:"default:0"`
	Tags     []Tag     `gorm:"many2many:article_tags"`
	Comments []Comment `gorm:"constraint:OnDelete:CASCADE"`
}

// newerArticle is the same table one release later.
type newerArticle struct {
	gorm.Model
	Views   int64
	Summary string
}

func (newerArticle) TableName() string { return "articles" }

// withGorm uses AutoMigrate, the migrator's introspection, associations and upserts.
func withGorm() {
	db := get(gorm.Open(postgres.Open("TimeZone=Asia/Tokyo")))
	for range 2 {
		must(db.AutoMigrate(&Article{}, &Tag{}, &Comment{}))
	}
	must(db.Create(&Article{Tags: []Tag{{Name: "go"}, {Name: "sql"}}, Comments: []Comment{{Text: "hi"}}}).Error)
	must(db.Clauses(clause.OnConflict{UpdateAll: true}).Create(&Tag{ID: 1, Name: "golang"}).Error)
	must(db.Model(&Article{}).Where("id = ?", 1).Update("views", gorm.Expr("views + ?", 3)).Error)
	var article Article
	must(db.Preload("Tags", "name LIKE ?", "go%").Preload("Comments").First(&article).Error)
	expect([]any{article.Title, article.Views, article.Tags, len(article.Comments)},
		[]any{"untitled", int32(3), []Tag{{1, "golang"}}, 1})

	must(db.AutoMigrate(&newerArticle{}))
	types := map[string]string{}
	for _, column := range get(db.Migrator().ColumnTypes("articles")) {
		types[column.Name()] = column.DatabaseTypeName()
	}
	expect([]string{types["views"], types["summary"]}, []string{"int8", "text"})
	expect(get(db.Migrator().GetIndexes(&Tag{}))[0].Columns(), []string{"name"})
	expect(db.Migrator().HasConstraint(&Article{}, "Comments"), true)

	must(db.Unscoped().Select("Tags").Delete(&article).Error)
	var comments int64
	must(db.Model(&Comment{}).Count(&comments).Error)
	expect(comments, int64(0))
	must(db.Migrator().DropTable(&Article{}, &Tag{}, &Comment{}))
}
