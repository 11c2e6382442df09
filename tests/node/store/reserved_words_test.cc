// SPDX-License-Identifier: Apache-2.0
// MySQL reserves words that MariaDB does not, and more with each release. For example, it refused
// our column `stored` until the name was quoted. So this checks all SQL of node/store for such
// words. It relies on our style: SQL keywords in upper case, names in lower case.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "tests/catch.h"
#include "tests/paths.h"

namespace {

/// Those marked (R) for MySQL 8.0, 8.4 or 9.x in "MySQL Server Version Reference", chapter
/// "Keywords and Reserved Words":
/// https://dev.mysql.com/doc/mysqld-version-reference/en/keywords.html
constexpr char kReserved[] = R"(
ACCESSIBLE ADD ALL ALTER ANALYZE AND AS ASC ASENSITIVE BEFORE BETWEEN BIGINT BINARY BLOB
BOTH BY CALL CASCADE CASE CHANGE CHAR CHARACTER CHECK COLLATE COLUMN CONDITION CONSTRAINT
CONTINUE CONVERT CREATE CROSS CUBE CUME_DIST CURRENT_DATE CURRENT_TIME CURRENT_TIMESTAMP
CURRENT_USER CURSOR DATABASE DATABASES DAY_HOUR DAY_MICROSECOND DAY_MINUTE DAY_SECOND DEC
DECIMAL DECLARE DEFAULT DELAYED DELETE DENSE_RANK DESC DESCRIBE DETERMINISTIC DISTINCT
DISTINCTROW DIV DOUBLE DROP DUAL EACH ELSE ELSEIF EMPTY ENCLOSED ESCAPED EXCEPT EXISTS EXIT
EXPLAIN EXTERNAL FALSE FETCH FIRST_VALUE FLOAT FLOAT4 FLOAT8 FOR FORCE FOREIGN FROM FULLTEXT
FUNCTION GENERATED GET GRANT GROUP GROUPING GROUPS HAVING HIGH_PRIORITY HOUR_MICROSECOND
HOUR_MINUTE HOUR_SECOND IF IGNORE IN INDEX INFILE INNER INOUT INSENSITIVE INSERT INT INT1
INT2 INT3 INT4 INT8 INTEGER INTERSECT INTERVAL INTO IO_AFTER_GTIDS IO_BEFORE_GTIDS IS
ITERATE JOIN JSON_TABLE KEY KEYS KILL LAG LAST_VALUE LATERAL LEAD LEADING LEAVE LEFT LIBRARY
LIKE LIMIT LINEAR LINES LOAD LOCALTIME LOCALTIMESTAMP LOCK LONG LONGBLOB LONGTEXT LOOP
LOW_PRIORITY MANUAL MASTER_BIND MASTER_SSL_VERIFY_SERVER_CERT MATCH MAXVALUE MEDIUMBLOB
MEDIUMINT MEDIUMTEXT MIDDLEINT MINUTE_MICROSECOND MINUTE_SECOND MOD MODIFIES NATURAL NOT
NO_WRITE_TO_BINLOG NTH_VALUE NTILE NULL NUMERIC OF ON OPTIMIZE OPTIMIZER_COSTS OPTION
OPTIONALLY OR ORDER OUT OUTER OUTFILE OVER PARALLEL PARTITION PERCENT_RANK PRECISION PRIMARY
PROCEDURE PURGE QUALIFY RANGE RANK READ READS READ_WRITE REAL RECURSIVE REFERENCES REGEXP
RELEASE RENAME REPEAT REPLACE REQUIRE RESIGNAL RESTRICT RETURN REVOKE RIGHT RLIKE ROW ROWS
ROW_NUMBER SCHEMA SCHEMAS SECOND_MICROSECOND SELECT SENSITIVE SEPARATOR SET SHOW SIGNAL
SMALLINT SPATIAL SPECIFIC SQL SQLEXCEPTION SQLSTATE SQLWARNING SQL_BIG_RESULT
SQL_CALC_FOUND_ROWS SQL_SMALL_RESULT SSL STARTING STORED STRAIGHT_JOIN SYSTEM TABLE
TABLESAMPLE TERMINATED THEN TINYBLOB TINYINT TINYTEXT TO TRAILING TRIGGER TRUE UNDO UNION
UNIQUE UNLOCK UNSIGNED UPDATE USAGE USE USING UTC_DATE UTC_TIME UTC_TIMESTAMP VALUES
VARBINARY VARCHAR VARCHARACTER VARYING VIRTUAL WHEN WHERE WHILE WINDOW WITH WRITE XOR
YEAR_MONTH ZEROFILL _FILENAME)";

/// Functions of MariaDB that MySQL has removed, in 8.0 and 9.6.
const std::set<std::string> kRemoved{"MD5",    "SHA",    "SHA1",        "PASSWORD",   "ENCRYPT",
                                     "ENCODE", "DECODE", "DES_ENCRYPT", "DES_DECRYPT"};

std::set<std::string> ReservedInLowerCase() {
  std::istringstream words(kReserved);
  std::set<std::string> all;
  for (std::string word; words >> word;) {
    for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    all.insert(word);
  }
  return all;
}

/// The string literals of a C++ file. Adjacent ones are joined, as by the compiler.
std::vector<std::string> TextsIn(const std::string& code) {
  static const std::regex kToken(R"re(//[^\n]*|'(?:\\.|[^'\\])'|"((?:\\.|[^"\\\n])*)"|[^\s])re");
  std::vector<std::string> texts;
  bool joined = false;
  for (std::sregex_iterator at(code.begin(), code.end(), kToken), end; at != end; ++at) {
    if ((*at)[0].str().starts_with("//")) continue;
    const bool is_text = (*at)[1].matched;
    if (is_text && joined) texts.back() += (*at)[1].str();
    if (is_text && !joined) texts.push_back((*at)[1].str());
    joined = is_text;
  }
  return texts;
}

/// The words that MySQL refuses, if the text contains SQL.
std::vector<std::string> Refused(const std::string& text) {
  static const std::set<std::string> kWords = ReservedInLowerCase();
  static const std::regex kSql(
      R"(\b(SELECT|INSERT|UPDATE|FROM|JOIN|WHERE|AND|SET|CREATE|ALTER|DROP|ORDER BY)\b)");
  // Quoted text, and names after a dot, may be any word.
  static const std::regex kWord(R"('[^']*'|`[^`]*`|\.\w+|(\w+)(\(?))");
  std::vector<std::string> refused;
  if (!std::regex_search(text, kSql)) return refused;
  for (std::sregex_iterator at(text.begin(), text.end(), kWord), end; at != end; ++at) {
    const std::string word = (*at)[1].str();
    const bool called = (*at)[2].length() > 0;
    if (kWords.contains(word) || (called && kRemoved.contains(word))) refused.push_back(word);
  }
  return refused;
}

std::string Read(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

TEST_CASE("SQL: words that MySQL refuses are found") {
  CHECK(Refused("SELECT uuid, stored FROM blobs") == std::vector<std::string>{"stored"});
  CHECK(Refused("SELECT b.stored, `stored`, 'stored' FROM blobs b").empty());
  CHECK(Refused("SELECT SHA1(name), SHA2(name, 256) FROM t") == std::vector<std::string>{"SHA1"});
  CHECK(Refused("the blob was not stored").empty());
  CHECK(TextsIn("f(\"a\"  // \"b\"\n \"c\", '\"', \"d\\\"\")") ==
        std::vector<std::string>{"ac", "d\\\""});
}

TEST_CASE("SQL: node/store has no unquoted reserved words, and no functions that MySQL lacks") {
  int texts = 0;
  const auto folder = std::filesystem::path(sf::test::SourceFolder()) / "node/store";
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    const std::string path = entry.path().string();
    if (!path.ends_with(".cc") && !path.ends_with(".sql")) continue;
    INFO(path);
    std::string sql = Read(path);
    if (path.ends_with(".sql")) sql = std::regex_replace(sql, std::regex("--[^\n]*"), "");
    for (const std::string& text :
         path.ends_with(".sql") ? std::vector<std::string>{sql} : TextsIn(sql)) {
      ++texts;
      INFO(text);
      CHECK(Refused(text) == std::vector<std::string>{});
    }
  }
  CHECK(texts > 300);
}

}  // namespace
